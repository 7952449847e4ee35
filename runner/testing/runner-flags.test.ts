import { expect, test } from 'vitest';
import { configFlags } from './runner-flags.js';

test.each([
  ['node -r setup.js /app/node_modules/.bin/vitest run --config unit.config.js a.test.js', ['--config', 'unit.config.js']],
  ['node node_modules/vitest/vitest.mjs -c=a=b.js --root api', ['--config', 'a=b.js', '--root', 'api']],
  [`node vitest --dir ${process.cwd()}/test`, ['--dir', 'test']],
  ['node other.js --config mine.js', []],
])('%s', (line, flags) => {
  expect(configFlags(line.split(' '))).toEqual(flags);
});
