import { createRequire } from 'node:module';
import { dirname } from 'node:path';
import { test } from 'vitest';
import { expectAsInNode } from '../fixtures/as-in-node.js';

test.each(['', 'await fetch(url);'])('fetch has the timeouts of the global dispatcher of undici, after %j', { tags: 'slow' }, (before) =>
  expectAsInNode({
    'main.cjs': `const server = require('http').createServer((request, response) => request.url === '/' && response.end());
      server.listen(0, '127.0.0.1', async () => {
        const url = 'http://127.0.0.1:' + server.address().port;
        ${before}
        const { Agent, setGlobalDispatcher } = require('undici');
        setGlobalDispatcher(new Agent({ headersTimeout: 100 }));
        console.log(await fetch(url + '/silent', { signal: AbortSignal.timeout(30_000) }).catch((error) => error.cause?.code));
        process.exit();
      });`,
    'node_modules/undici': { link: dirname(createRequire(import.meta.url).resolve('undici')) },
  }),
);
