import { expect, test } from 'vitest';
import { formatOf, hasMark, markOf } from './own-mark.js';

const JSON_FILE = JSON.stringify(formatOf('case'), undefined, 2);

test.each([JSON_FILE, `// ${markOf('script')}`, `\\* ${markOf('trace-module')}`, `<!doctype html>\r\n<!-- ${markOf('page')} -->`])(
  'a mark counts only at the beginning: %j',
  (text) => {
    expect([text, `[\n${text}`, `// Mine\n${text}`].map(hasMark)).toEqual([true, false, false]);
  },
);
