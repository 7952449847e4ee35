import { createHash } from 'node:crypto';
import { gunzipSync } from 'node:zlib';
import { expect, test } from 'vitest';
import { escaped, htmlOf } from './document.js';

test('the policy allows exactly the style and the script of the page', () => {
  const html = htmlOf({ title: 'T', body: '', style: 'a{}', script: 'x()' });
  const hash = (text: string): string => escaped(`'sha256-${createHash('sha256').update(text).digest('base64')}'`);
  expect(html).toContain(`style-src ${hash('a{}')}; script-src ${hash('x()')};`);
  expect(html).not.toContain('unsafe');
  expect(htmlOf({ title: 'T', body: '', style: '' })).toContain(escaped("script-src 'none'"));
});

test('titles are text, and data cannot end their element', () => {
  const html = htmlOf({ title: '</title><script>', body: '', style: '', script: 'x', data: { events: '</script><b>' } });
  expect(html).toContain('<title>&lt;/title&gt;&lt;script&gt;</title>');
  const [, packed = ''] = /id="events">([^<]*)</.exec(html) ?? [];
  expect(gunzipSync(Buffer.from(packed, 'base64')).toString()).toBe('</script><b>');
});

test.each(['</script>', '<!--', '</STYLE>'])('a script with %s is refused', (text) => {
  expect(() => htmlOf({ title: '', body: '', style: '', script: `"${text}"` })).toThrow(RangeError);
});
