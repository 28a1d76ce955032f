// What the TypeScript reference covers. The package's own index only has aliases of these types. So does topic.js, which is why
// api.js comes first.
export * from '../../clients/typescript/types/api.js';
export * from '../../clients/typescript/types/client.js';
export * from '../../clients/typescript/types/topic.js';
export * from '../../clients/typescript/types/errors.js';
export * from '../../clients/typescript/types/testing.js';
