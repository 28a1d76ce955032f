export { Client } from './client.js';
export { PartialPublish, Permanent, QueueError, RetryAfter } from './errors.js';

/** @typedef {import('./api.js').BatchHandler} BatchHandler */
/** @typedef {import('./api.js').BatchWorkerOptions} BatchWorkerOptions */
/** @typedef {import('./api.js').CancelResult} CancelResult */
/** @typedef {import('./api.js').ClientOptions} ClientOptions */
/** @typedef {import('./api.js').Handler} Handler */
/** @typedef {import('./api.js').Job} Job */
/** @typedef {import('./api.js').Logger} Logger */
/** @typedef {import('./api.js').Worker} Worker */
/** @typedef {import('./api.js').WorkerOptions} WorkerOptions */
