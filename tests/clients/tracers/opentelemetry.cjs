// OpenTelemetry's instrumentation of node:http. It marks each request, so that a test can tell that it was active.
const { HttpInstrumentation } = require('@opentelemetry/instrumentation-http');

new HttpInstrumentation({ requestHook: (_, request) => request.setHeader('X-Traced', 'true') });
