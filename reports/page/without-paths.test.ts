import { expect, test } from 'vitest';
import { withoutPaths } from './without-paths.js';

test.each([
  ['at run (/srv/ann/app/src/a.ts:3:4)', 'at run (./src/a.ts:3:4)'],
  ['file:///srv/ann/app/src/a.ts', './src/a.ts'],
  ['/srv/ann/notes', './notes'],
  ['/srv/anna/notes stays, and so does data/srv/ann', '/srv/anna/notes stays, and so does data/srv/ann'],
  ['no file in /srv/ann/app.', 'no file in ..'],
  ['/srv/ann.old stays', '/srv/ann.old stays'],
  [JSON.stringify('missing:\n/srv/ann/a\t/srv/ann/b \u001b[90m/srv/ann/c'), JSON.stringify('missing:\n./a\t./b \u001b[90m./c')],
  ['at file:///opt/node/lib/b.js:10:2', 'at b.js:10:2'],
  [JSON.stringify({ stack: 'at C:\\work\\x\\c.js:1:2' }), JSON.stringify({ stack: 'at c.js:1:2' })],
  ['a file of the simulated disk: /var/data/wal/0001', 'a file of the simulated disk: /var/data/wal/0001'],
])('%s', (text, shown) => expect(withoutPaths(text, ['/srv/ann', '/srv/ann/app', '/'])).toBe(shown));

test('a path in a URL', () => expect(withoutPaths('file:///srv/my%20app/a.ts', ['/srv/my app'])).toBe('./a.ts'));

test.each(['http://db.internal:8080/x', 'https://api.example.js:443', 'POST /v1/actors/cart:17', '/slots/room7/2026-01-01T10:30:00Z'])(
  '%s is no stack frame',
  (text) => expect(withoutPaths(text, ['/srv/ann'])).toBe(text),
);
