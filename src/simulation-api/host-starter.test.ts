import { expect, test } from 'vitest';
import { hostStarter } from './host-starter.js';

test.each([new URL('file:///server.js'), undefined])('%s as the program of a host is a usage error', (program) => {
  expect(() => hostStarter({} as never, undefined)('app', program as never)).toThrow(/needs a function or a path/);
});
