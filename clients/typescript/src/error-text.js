// Describes what a handler has thrown. An HTTP client's errors have the request's credentials among their properties, so
// this reads only the name, the message, the stack and the errors inside.
'use strict';

const { Permanent, RetryAfter } = require('./errors.js');

const DEPTH = 4; // Causes can form a cycle.
const MEMBERS = 10;

/**
 * For a dead letter.
 *
 * @param {unknown} error
 */
function summary(error) {
  return guarded(() => {
    if (!(error instanceof Permanent || error instanceof RetryAfter)) return line(error, DEPTH);
    const { message, cause } = /** @type {{ message: string, cause: any }} */ (error);
    const isSaid = cause === undefined || (cause?.message && message.includes(cause.message));
    return isSaid ? message : `${message} (${line(cause, DEPTH - 1)})`;
  });
}

/**
 * For the log.
 *
 * @param {unknown} error
 */
function details(error) {
  return guarded(() => stacks(error, DEPTH));
}

/**
 * An error's getters are the application's code too, so they can throw.
 *
 * @param {() => string} describe
 */
function guarded(describe) {
  try {
    return String(describe());
  } catch {
    return 'an error that cannot be printed';
  }
}

/**
 * When fetch() or Promise.any() fails, only the errors inside say why.
 *
 * @param {unknown} error
 * @param {number} depth
 * @returns {string}
 */
function line(error, depth) {
  const inside = errorsInside(error, depth).map((each) => line(each, depth - 1));
  return inside.length > 0 ? `${headline(error)} (${inside.join('; ')})` : headline(error);
}

/**
 * @param {any} error
 * @param {number} depth
 * @returns {string}
 */
function stacks(error, depth) {
  const frames = typeof error?.stack === 'string' ? (error.stack.match(/^\s+at .*$/gm) ?? []) : [];
  const inside = errorsInside(error, depth).map((each) => `caused by ${stacks(each, depth - 1)}`);
  return [headline(error), ...frames, ...inside].join('\n');
}

/** @param {any} error */
function headline(error) {
  if (typeof error !== 'object' || error === null) return String(error);
  const words = [error.name, error.message || error.code].filter((each) => typeof each === 'string' && each !== '');
  return words.join(': ') || `an object with the keys ${Object.keys(error).join(', ')}`;
}

/**
 * @param {any} error
 * @param {number} depth
 * @returns {unknown[]}
 */
function errorsInside(error, depth) {
  if (depth === 0) return [];
  const members = Array.isArray(error?.errors) ? error.errors.slice(0, MEMBERS) : [];
  return error?.cause === undefined ? members : [...members, error.cause];
}

module.exports = { details, summary };
