// The flags of the producer and the worker for TLS and AUTH.
'use strict';
const { readFileSync } = require('node:fs');
const { parseArgs } = require('node:util');
const { NSQDConnection } = require('nsqjs');

const FLAGS = ['tls-ca', 'tls-cert', 'tls-key', 'auth-secret-file']; // Each names a file.

// nsqjs sends its secret even to a Broker that does not ask for it, and that Broker closes the connection. With this, each
// connection has the secret only if its Broker asks, so one process works while the Brokers are secured one by one.
const { connect } = NSQDConnection.prototype;
NSQDConnection.prototype.connect = function () {
  const { authSecret } = this.config;
  const get = () => (this.statemachine.identifyResponse?.auth_required ? authSecret : null);
  this.config = Object.create(this.config, { authSecret: { get } });
  return connect.call(this);
};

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
