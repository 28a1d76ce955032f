// HTTP requests over a pool of connections. Every failure becomes a QueueError that says what to check.
// This uses node:http, because fetch() accepts no CA without a dependency.
import http from 'node:http';
import https from 'node:https';
import { hostname } from 'node:os';
import { TLSSocket } from 'node:tls';

import { QueueError } from './errors.js';
import { LONGEST_TIMER_MS } from './waiting.js';

const VERSION = '0.17.0';
const CONNECT_TIMEOUT_MS = 2000;
const URL_ADVICE =
  "Check that the URL names the HTTP port of a running proxy or Broker, or for https:// the proxy's HTTPS port";
export const DELAY_ADVICE = "For longer delays, raise the Topic's max_defer_seconds";
// The server sends these codes without an explanation.
const ADVICE = new Map([
  ['INVALID_TOPIC', "A name has 1 to 64 letters, digits, '.', '_' or '-'"],
  ['INVALID_DEFER', DELAY_ADVICE],
  ['BAD_MESSAGE', "A body must not be empty, or exceed the Broker's queue.max_message_bytes"],
  ['MSG_TOO_BIG', "A body must not exceed the Broker's queue.max_message_bytes"],
]);

/** @typedef {{ topic: string } & Record<string, string>} Query */
/** @typedef {{ status: number, headers: http.IncomingHttpHeaders, body: Buffer }} Response */

/** The server stayed silent for too long. */
export class Timeout extends Error {}
class StaleConnection extends Error {}
class BadCertificate extends Error {}

export class Transport {
  #url;
  #protocol;
  #agent;
  /** @type {Record<string, string>} */
  #headers;

  /**
   * @param {import('./endpoint.js').Endpoint} endpoint
   * @param {number} [maxSockets] Further requests wait for a connection.
   */
  constructor({ url, token, ca }, maxSockets = Infinity) {
    this.#url = url;
    this.#protocol = url.startsWith('https:') ? https : http;
    // With rejectUnauthorized spelled out, NODE_TLS_REJECT_UNAUTHORIZED can't turn the check off.
    this.#agent = new this.#protocol.Agent({ keepAlive: true, maxSockets, ca, rejectUnauthorized: true });
    this.#headers = {
      Accept: 'application/json',
      // The host name tells operators which worker holds a job.
      'User-Agent': `rustqueue-node/${VERSION} (${encodeURIComponent(hostname())})`,
    };
    if (token) this.#headers.Authorization = `Bearer ${token}`;
  }

  /**
   * Throws a QueueError unless the status is 200 or 204.
   *
   * @param {string} path
   * @param {Query} query
   * @param {Uint8Array | string} body
   * @param {number} timeoutMs How long the server may be silent.
   * @returns {Promise<Response>}
   */
  async post(path, query, body, timeoutMs) {
    const target = `${this.#url}${path}?${new URLSearchParams(query)}`;
    const failed = `${path.split('/').at(-1)} failed for the Topic "${query.topic}"`;
    let response;
    try {
      response = await this.#send(target, body, Math.min(timeoutMs, LONGEST_TIMER_MS));
    } catch (error) {
      this.#closeIdle(); // Whatever broke this connection has probably broken the idle ones too.
      throw this.#unreachable(failed, /** @type {NodeJS.ErrnoException} */ (error));
    }
    if (![200, 204].includes(response.status)) throw refusal(failed, response);
    return response;
  }

  /**
   * Turns a failure to decode a response into a QueueError.
   *
   * @template T
   * @param {() => T} decode
   */
  decoding(decode) {
    try {
      return decode();
    } catch (cause) {
      throw new QueueError(`unexpected response from ${this.#url} (${cause}). ${URL_ADVICE}`, { cause });
    }
  }

  /**
   * @param {string} target
   * @param {Uint8Array | string} body
   * @param {number} timeoutMs
   */
  async #send(target, body, timeoutMs) {
    try {
      return await this.#exchange(target, body, timeoutMs);
    } catch (error) {
      if (!(error instanceof StaleConnection)) throw error;
      this.#closeIdle();
      return await this.#exchange(target, body, timeoutMs);
    }
  }

  /**
   * @param {string} target
   * @param {Uint8Array | string} body
   * @param {number} timeoutMs
   * @returns {Promise<Response>}
   */
  #exchange(target, body, timeoutMs) {
    return new Promise((resolve, reject) => {
      const request = this.#protocol.request(target, { method: 'POST', agent: this.#agent, headers: this.#headers });
      request.setTimeout(timeoutMs, () => {
        reject(new Timeout(`timed out after ${Math.round(timeoutMs)} ms`));
        request.destroy();
      });
      request.on('socket', (socket) => socket.connecting && limitConnecting(socket, timeoutMs));
      request.on('error', (error) => reject(classify(request, error)));
      request.on('response', (reply) => {
        /** @type {Buffer[]} */
        const chunks = [];
        reply.on('data', (chunk) => chunks.push(chunk));
        reply.on('error', reject);
        reply.on('end', () =>
          resolve({ status: reply.statusCode ?? 0, headers: reply.headers, body: Buffer.concat(chunks) }),
        );
      });
      request.end(body);
    });
  }

  #closeIdle() {
    for (const socket of Object.values(this.#agent.freeSockets).flat()) socket?.destroy();
  }

  /**
   * @param {string} failed
   * @param {NodeJS.ErrnoException} cause
   */
  #unreachable(failed, cause) {
    const why = cause.message.trim() || cause.code;
    if (cause instanceof BadCertificate) {
      const advice = "Check the URL's host name, and caFile or RUSTQUEUE_CA_FILE";
      return new QueueError(`${failed}: cannot verify the certificate of ${this.#url} (${why}). ${advice}`);
    }
    return new QueueError(`${failed}: no response from ${this.#url} (${why}). ${URL_ADVICE}`, {
      retryable: true,
      cause,
    });
  }
}

/**
 * Throws if the response lacks the header.
 *
 * @param {Response} response
 * @param {string} name
 */
export function header(response, name) {
  const value = response.headers[name.toLowerCase()];
  if (typeof value !== 'string') throw new Error(`it has no header ${name}`);
  return value;
}

/**
 * The TLS handshake gets the request's timeout, because giving up sooner would only add work for a busy server.
 *
 * @param {import('node:net').Socket} socket
 * @param {number} timeoutMs
 */
function limitConnecting(socket, timeoutMs) {
  /** @type {(event: string, ms: number, message: string) => void} */
  const expect = (event, ms, message) => {
    const timer = setTimeout(() => socket.destroy(new Timeout(message)), ms);
    socket.once(event, () => clearTimeout(timer));
    socket.once('close', () => clearTimeout(timer));
  };
  expect('connect', CONNECT_TIMEOUT_MS, 'connecting timed out');
  if (socket instanceof TLSSocket) expect('secureConnect', timeoutMs, 'the TLS handshake timed out');
}

/**
 * @param {http.ClientRequest} request
 * @param {NodeJS.ErrnoException} error
 */
function classify({ socket, reusedSocket }, error) {
  if (socket instanceof TLSSocket && socket.authorizationError) return new BadCertificate(error.message);
  // The server may have closed the connection while it was idle.
  if (reusedSocket && (error.code === 'ECONNRESET' || error.code === 'EPIPE'))
    return new StaleConnection(error.message);
  return error;
}

/**
 * @param {string} failed
 * @param {Response} response
 */
function refusal(failed, { status, body }) {
  const { code, detail } = parseError(body);
  const retryable = status === 408 || status === 429 || status >= 500;

  let message = `${failed}: HTTP ${status} ${code}`.trimEnd();
  if (detail) message += ` (${detail})`;
  if (status === 401) {
    message += '. Check token or RUSTQUEUE_TOKEN';
  } else if (ADVICE.has(code) && !detail) {
    message += `. ${ADVICE.get(code)}`;
  } else if (['', 'NOT_FOUND', 'METHOD_NOT_ALLOWED'].includes(code) && !retryable) {
    message += `. ${URL_ADVICE}`;
  }
  return new QueueError(message, { status, code, retryable });
}

/**
 * @param {Buffer} body
 * @returns {{ code: string, detail: string }}
 */
function parseError(body) {
  try {
    const { message, detail = '' } = JSON.parse(body.toString());
    if (typeof message === 'string') return { code: message, detail };
  } catch {
    // A load balancer's error page isn't JSON.
  }
  return { code: '', detail: body.toString('utf8', 0, 200).replace(/\s+/g, ' ').trim() };
}
