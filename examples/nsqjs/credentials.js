// The flags of the producer and the worker for TLS and AUTH.
'use strict';
const { readFileSync } = require('node:fs');
const { parseArgs } = require('node:util');

const FLAGS = ['tls-ca', 'tls-cert', 'tls-key', 'auth-secret-file']; // Each names a file.

// Returns the other arguments, and the options for a Reader or a Writer.
function parse() {
  const options = Object.fromEntries(FLAGS.map((flag) => [flag, { type: 'string' }]));
  const { values, positionals } = parseArgs({ options, allowPositionals: true });
  const [ca, cert, key, secret] = FLAGS.map((flag) => values[flag] && readFileSync(values[flag]));
  if (!cert !== !key || (cert && !ca)) throw new Error('--tls-cert and --tls-key need each other, and --tls-ca');
  const secured = ca ? { tls: true, tlsVerification: true, ca } : {};
  if (cert) Object.assign(secured, { cert, key });
  if (secret) secured.authSecret = secret.toString().trim();
  return { positionals, secured };
}

exports.parseCommandLine = () => {
  try {
    return parse();
  } catch (error) {
    console.error(error.message);
    process.exit(1);
  }
};
