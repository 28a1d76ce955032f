// Where the queue is, and how to authenticate. It's plain data, so that it can be passed to a thread.
import { X509Certificate } from 'node:crypto';
import { readFileSync } from 'node:fs';

const DEFAULT_URL = 'http://127.0.0.1:4151';

/** @typedef {{ url: string, token: string, ca: string | undefined }} Endpoint */

/**
 * Fills in what's missing from the environment, and throws a TypeError for what can't work.
 *
 * @param {import('./api.js').ClientOptions} options
 * @returns {Endpoint}
 */
export function resolveEndpoint(options) {
  const url = checkUrl(options.url || process.env.RUSTQUEUE_URL || DEFAULT_URL);
  const token = (options.token || process.env.RUSTQUEUE_TOKEN || '').trim();
  if (!/^[ -~]*$/.test(token)) throw new TypeError('the token must be one line of ASCII text');
  const caFile = options.caFile || process.env.RUSTQUEUE_CA_FILE;
  return { url, token, ca: caFile && url.startsWith('https:') ? readCertificates(caFile) : undefined };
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
