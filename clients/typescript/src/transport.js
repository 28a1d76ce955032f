// Sends HTTP requests. Every failure becomes a QueueError that says what to check.
// This uses node:http, because fetch() accepts no CA without a dependency.
'use strict';

const http = require('node:http');
const https = require('node:https');
const { TLSSocket } = require('node:tls');
const { urlToHttpOptions } = require('node:url');

const { Timeout, agentFor, limitConnecting } = require('./connections.js');
const { QueueError } = require('./errors.js');

const VERSION = '0.18.0';
// Node can't tell a slow server from a connection whose other end has vanished, so a kept one gets only this long.
const REUSED_TIMEOUT_MS = 15_000;
const URL_ADVICE =
  "Check that the URL names the HTTP port of a running proxy or Broker, or for https:// the proxy's HTTPS port";
const TIMEOUT_ADVICE =
  'The proxy may be waiting for a Broker, or the URL may be unreachable. ' +
  'Run rustqueuectl doctor to find out. The request may still have succeeded';
const DELAY_ADVICE = "For longer delays, raise the Topic's max_defer_seconds";
const SIZE_ADVICE = "Raise the size limit of what is in front of the queue, such as nginx's client_max_body_size";
const AGE_ADVICE = 'The server is too old for unique IDs. Upgrade the Brokers and the proxy to 0.18.0 or later';
const FAILED_PATH = '/v1/dead-letters/';
const FAILED_AGE_ADVICE = 'Failed jobs need Brokers and a proxy of 0.18.0 or later';
// After any other 5xx, the request may have had its effect.
const UNTOUCHED = ['E_NO_BROKER', 'E_DRAINING', 'E_CONNECTION_LIMIT', 'E_AUTH_UNAVAILABLE'];
// The server sends these codes without an explanation.
const ADVICE = new Map([
  ['INVALID_TOPIC', "A name has 1 to 64 letters, digits, '.', '_' or '-'"],
  ['INVALID_DEFER', DELAY_ADVICE],
  ['BAD_MESSAGE', "A body must not be empty, or exceed the Broker's queue.max_message_bytes"],
  ['MSG_EMPTY', 'A body must not be empty'],
  ['MSG_TOO_BIG', "A body must not exceed the Broker's queue.max_message_bytes"],
]);

/** @typedef {{ topic: string } & Record<string, string | undefined>} Query */
/**
 * @typedef {object} Request
 * @property {string} [method]
 * @property {string} path
 * @property {Query} query
 * @property {Uint8Array | string} [body]
 * @property {boolean} [shared] Any of its callers may give up, so it must wait for a Broker here, and not in the proxy.
 * @property {string} [id] That of a publish. It lets the Topic's home recognise a retry.
 */
/** @typedef {{ status: number, headers: http.IncomingHttpHeaders, body: Buffer }} Response */

class StaleConnection extends Error {}
class BadCertificate extends Error {}

/** Follows one request through all its tries. */
class Tries {
  /** @type {http.ClientRequest | undefined} */
  request;
  inDoubt = 0; // How many were sent, and not clearly refused.

  /** Ends a request that nobody waits for, so that the proxy doesn't store it once a Broker is back. */
  abort() {
    this.request?.destroy(new Timeout('nobody waits for the response'));
  }
}

class Transport {
  #protocol;
  #agent;
  #server;
  #prefix;
  /** @type {Record<string, string>} */
  #headers;

  /** @param {import('./endpoint.js').Endpoint} endpoint */
  constructor(endpoint) {
    const { url, token, name } = endpoint;
    const { hostname, port, path } = urlToHttpOptions(new URL(url));
    this.url = url;
    this.#protocol = url.startsWith('https:') ? https : http;
    this.#agent = agentFor(endpoint);
    this.#server = { host: hostname ?? '', port };
    this.#prefix = path?.replace(/\/$/, '');
    // A flat list would be a little faster, but the tracers that wrap http.request turn it into headers called 0, 1, 2.
    this.#headers = {
      Accept: 'application/json',
      'User-Agent': `rustqueue-node/${VERSION} (${encodeURIComponent(name).replaceAll('%3A', ':')})`,
      ...(token && { Authorization: `Bearer ${token}` }),
    };
  }

  /**
   * Throws a QueueError unless the status is 200 or 204.
   *
   * @param {Request} request
   * @param {number} timeoutMs How long the server may be silent.
   * @param {Tries} [tries]
   * @returns {Promise<Response>}
   */
  async send(request, timeoutMs, tries = new Tries()) {
    let response;
    try {
      response = await this.#exchange(request, timeoutMs, tries).catch((error) => {
        if (!(error instanceof StaleConnection)) throw error;
        this.closeIdle();
        return this.#exchange(request, timeoutMs, tries);
      });
    } catch (error) {
      this.closeIdle(); // Whatever broke this connection has probably broken the idle ones too.
      throw this.#unreachable(failed(request), /** @type {NodeJS.ErrnoException} */ (error));
    }
    if (response.status === 200 || response.status === 204) return response;
    const error = refusal(request, response);
    if (response.status < 500 || UNTOUCHED.includes(error.code)) tries.inDoubt--;
    throw error;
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
      if (cause instanceof QueueError) throw cause;
      throw new QueueError(`unexpected response from ${this.url} (${cause}). ${URL_ADVICE}`, { cause });
    }
  }

  closeIdle() {
    for (const socket of Object.values(this.#agent.freeSockets).flat()) socket?.destroy();
  }

  /**
   * @param {Request} request
   * @param {number} timeoutMs
   * @param {Tries} tries
   * @returns {Promise<Response>}
   */
  #exchange({ method = 'POST', path, query, body, shared, id }, timeoutMs, tries) {
    const { host, port } = this.#server;
    const target = `${this.#prefix}${path}?${queryText(query)}`;
    return new Promise((resolve, reject) => {
      // Some tracers add their headers to this object, so each request gets its own.
      const headers = { ...this.#headers };
      if (shared) headers.Prefer = 'wait=0';
      if (id) headers['X-RustQueue-Request-Id'] = id;
      const request = this.#protocol.request({ host, port, method, path: target, agent: this.#agent, headers });
      tries.request = request;
      const isShortened = request.reusedSocket && timeoutMs > REUSED_TIMEOUT_MS;
      request.setTimeout(isShortened ? REUSED_TIMEOUT_MS : timeoutMs, () => {
        reject(new (isShortened ? StaleConnection : Timeout)(`timed out after ${Math.round(timeoutMs)} ms`));
        request.destroy();
      });
      request.on('socket', (socket) => {
        if (socket.connecting) {
          limitConnecting(socket, host, timeoutMs);
          socket.once('connect', () => tries.inDoubt++);
        } else {
          tries.inDoubt++;
        }
      });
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

  /**
   * @param {string} failed
   * @param {NodeJS.ErrnoException} cause
   */
  #unreachable(failed, cause) {
    const why = cause.message.trim() || cause.code;
    if (cause instanceof BadCertificate) {
      const advice = "Check the URL's host name, and caFile or RUSTQUEUE_CA_FILE";
      return new QueueError(`${failed}: cannot verify the certificate of ${this.url} (${why}). ${advice}`);
    }
    const advice = cause instanceof Timeout ? TIMEOUT_ADVICE : URL_ADVICE;
    return new QueueError(`${failed}: no response from ${this.url} (${why}). ${advice}`, { retryable: true, cause });
  }
}

/**
 * Throws if the response lacks the header.
 *
 * @param {Response} response
 * @param {string} name
 */
function header(response, name) {
  const value = response.headers[name.toLowerCase()];
  if (typeof value !== 'string') throw new Error(`it has no header ${name}`);
  return value;
}

/** @param {Query} query */
function queryText(query) {
  return new URLSearchParams(/** @type {Record<string, string>} */ (query)).toString();
}

/** @param {Request} request */
function failed({ path, query }) {
  return `${path.split('/').at(-1)} failed for the Topic "${query.topic}"`;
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
 * @param {Request} request
 * @param {Response} response
 */
function refusal(request, { status, body }) {
  const { code, detail } = parseError(body);
  const retryable = status === 408 || status === 429 || status >= 500;

  let message = `${failed(request)}: HTTP ${status} ${code}`.trimEnd();
  if (detail) message += ` (${detail})`;
  if (status === 401) {
    message += '. Check token or RUSTQUEUE_TOKEN';
  } else if (status === 413 && !code) {
    message += `. ${SIZE_ADVICE}`;
  } else if (predatesUniqueIds(request, code, detail)) {
    message += `. ${AGE_ADVICE}`;
  } else if (request.path.startsWith(FAILED_PATH) && ['NOT_FOUND', 'E_NOT_FOUND', 'E_BROKER_REQUIRED'].includes(code)) {
    message += `. ${FAILED_AGE_ADVICE}`;
  } else if (ADVICE.has(code) && !detail) {
    message += `. ${ADVICE.get(code)}`;
  } else if (['', 'NOT_FOUND', 'METHOD_NOT_ALLOWED'].includes(code) && !retryable) {
    message += `. ${URL_ADVICE}`;
  }
  return new QueueError(message, { status, code, retryable });
}

/**
 * An old server takes such a publish for an empty batch. Elsewhere it refuses unique_id, or misses the ID.
 *
 * @param {Request} request
 * @param {string} code
 * @param {string} detail
 */
function predatesUniqueIds({ query }, code, detail) {
  if (query.binary === 'unique') return code === 'BAD_BODY' && !detail;
  return 'unique_id' in query && /id must name|the parameter unique_id/.test(detail);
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

module.exports = { DELAY_ADVICE, FAILED_PATH, TIMEOUT_ADVICE, Transport, Tries, header };
