// Where the queue is, and how to authenticate. It's plain data, so that it can be passed to a thread.
'use strict';

const { X509Certificate } = require('node:crypto');
const { readFileSync } = require('node:fs');
const { hostname } = require('node:os');
const { resolve } = require('node:path');

const DEFAULT_URL = 'http://127.0.0.1:4151';

/**
 * @typedef {object} Endpoint
 * @property {string} url
 * @property {string} token
 * @property {string} name It tells operators which worker holds a job.
 * @property {string} caFile
 * @property {string | string[] | undefined} ca What to trust while there is no readable `caFile`.
 */

/**
 * Fills in what's missing from the environment, and throws a TypeError for what can't work.
 *
 * @param {import('./api.js').ClientOptions} options
 * @returns {Endpoint}
 */
function resolveEndpoint(options) {
  const url = checkUrl(options.url || process.env.RUSTQUEUE_URL || DEFAULT_URL);
  const token = (options.token || process.env.RUSTQUEUE_TOKEN || '').trim();
  if (!/^[ -~]*$/.test(token)) throw new TypeError('the token must be one line of ASCII text');
  const name = options.name || `${hostname()}:${process.pid}`;
  const caFile = options.caFile || process.env.RUSTQUEUE_CA_FILE;
  const { protocol, hostname: host } = new URL(url);
  if (caFile && protocol !== 'https:' && !['localhost', '127.0.0.1', '[::1]'].includes(host)) {
    throw new TypeError(
      `a CA file is set, but ${url} is clear text. Use an https URL, or unset caFile and RUSTQUEUE_CA_FILE`,
    );
  }
  if (!caFile || protocol !== 'https:') return { url, token, name, caFile: '', ca: undefined };
  return { url, token, name, caFile: resolve(caFile), ca: readCertificates(caFile) };
}

/** @param {string} url */
function checkUrl(url) {
  if (url.includes('@')) {
    throw new TypeError('the URL must not contain credentials. Pass them as token or RUSTQUEUE_TOKEN');
  }
  if (!/^https?:\/\/[^\s?#]+$/.test(url) || !URL.canParse(url)) {
    throw new TypeError(`the URL must look like http://HOST:4151 or https://HOST:PORT, not "${url}"`);
  }
  return url.replace(/\/+$/, '');
}

/** @param {string} file */
function readCertificates(file) {
  try {
    const pem = readFileSync(file, 'utf8');
    new X509Certificate(pem); // Node's TLS would silently ignore a file without certificates.
    return pem;
  } catch (cause) {
    throw new TypeError(`cannot read PEM certificates from the CA file ${file}: ${cause}`, { cause });
  }
}

module.exports = { readCertificates, resolveEndpoint };
