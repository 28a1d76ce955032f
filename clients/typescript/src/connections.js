// Opens connections to the queue. All clients share the idle ones, so a client that is never closed costs nothing.
'use strict';

const http = require('node:http');
const https = require('node:https');
const { isIP } = require('node:net');
const { TLSSocket } = require('node:tls');

const { readCertificates } = require('./endpoint.js');

const CONNECT_TIMEOUT_MS = 2000; // for each address of the host, after the name lookup
const OPTIONS = {
  keepAlive: true,
  keepAliveMsecs: 10_000,
  timeout: 60_000, // Load balancers forget idle connections without telling us.
  autoSelectFamily: true,
  autoSelectFamilyAttemptTimeout: CONNECT_TIMEOUT_MS,
  rejectUnauthorized: true, // With this spelled out, NODE_TLS_REJECT_UNAUTHORIZED can't turn the check off.
  allowPartialTrustChain: true, // The CA in the file is often an intermediate one.
};

/** The server stayed silent for too long. */
class Timeout extends Error {}

/** @type {Map<string, http.Agent>} */
const agents = new Map();

/** @param {import('./endpoint.js').Endpoint} endpoint */
function agentFor(endpoint) {
  const secure = endpoint.url.startsWith('https:');
  const key = `${secure} ${endpoint.caFile}`;
  let agent = agents.get(key);
  if (!agent) {
    agent = secure ? new TlsAgent(endpoint) : new http.Agent(OPTIONS);
    agents.set(key, agent);
  }
  return agent;
}

/** Each new connection trusts what the CA file has now, so a change of the CA needs no restart. */
class TlsAgent extends https.Agent {
  #caFile;
  #ca;

  /** @param {import('./endpoint.js').Endpoint} endpoint */
  constructor({ caFile, ca }) {
    super(OPTIONS);
    this.#caFile = caFile;
    this.#ca = ca;
  }

  /** @type {https.Agent['createConnection']} */
  createConnection(options, callback) {
    try {
      if (this.#caFile) this.#ca = readCertificates(this.#caFile);
    } catch {
      // While the file is being replaced, the last one applies.
    }
    return super.createConnection({ ...options, ca: this.#ca }, callback);
  }
}

/**
 * The TLS handshake gets the request's timeout, because giving up sooner would only add work for a busy server.
 *
 * @param {import('node:net').Socket} socket
 * @param {string} host
 * @param {number} timeoutMs
 */
function limitConnecting(socket, host, timeoutMs) {
  /** @type {NodeJS.Timeout | undefined} */
  let timer;
  /** @type {(ms: number, message: string) => void} */
  const allow = (ms, message) => {
    clearTimeout(timer);
    timer = setTimeout(() => socket.destroy(new Timeout(message)), ms);
  };
  let addresses = 0;
  const onAddress = () => allow(++addresses * CONNECT_TIMEOUT_MS, 'connecting timed out');
  if (isIP(host)) onAddress();
  else allow(timeoutMs, 'the name lookup timed out');
  socket.on('lookup', onAddress);
  if (socket instanceof TLSSocket) socket.once('connect', () => allow(timeoutMs, 'the TLS handshake timed out'));
  socket.once(socket instanceof TLSSocket ? 'secureConnect' : 'connect', () => clearTimeout(timer));
  socket.once('close', () => clearTimeout(timer));
}

module.exports = { Timeout, agentFor, limitConnecting };
