// The package is CommonJS, because Jest and older tools can't load an ES module. `import` works for both kinds.
'use strict';

const { Client } = require('./client.js');
const { PartialPublish, Permanent, QueueError, RetryAfter, Snooze } = require('./errors.js');

/** @typedef {import('./api.js').BatchHandler} BatchHandler */
/** @typedef {import('./api.js').BatchWorkerOptions} BatchWorkerOptions */
/** @typedef {import('./api.js').CancelResult} CancelResult */
/** @typedef {import('./api.js').ClientOptions} ClientOptions */
/** @typedef {import('./api.js').FailedJob} FailedJob */
/**
 * @template [J=FailedJob]
 * @typedef {import('./api.js').FailedPage<J>} FailedPage
 */
/** @typedef {import('./api.js').Handler} Handler */
/** @typedef {import('./api.js').Job} Job */
/** @typedef {import('./api.js').JobDetails} JobDetails */
/** @typedef {import('./api.js').JobState} JobState */
/** @typedef {import('./api.js').Logger} Logger */
/** @typedef {import('./api.js').Message} Message */
/** @typedef {import('./api.js').PublishManyOptions} PublishManyOptions */
/** @typedef {import('./api.js').PublishOptions} PublishOptions */
/**
 * @template T
 * @typedef {import('./topic.js').Topic<T>} Topic
 */
/**
 * @template T
 * @typedef {import('./api.js').TypedJob<T>} TypedJob
 */
/** @typedef {import('./api.js').UniqueId} UniqueId */
/** @typedef {import('./api.js').Worker} Worker */
/** @typedef {import('./api.js').WorkerOptions} WorkerOptions */

module.exports = { Client, PartialPublish, Permanent, QueueError, RetryAfter, Snooze };
