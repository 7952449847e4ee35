import { expect, test } from 'vitest';
import { httpMessagesIn, startOfMessage } from './http.js';

const CHUNKED = 'POST /a HTTP/1.1\r\nTransfer-Encoding: chunked\r\n\r\n2\r\nab\r\n1\r\nc\r\n0\r\n\r\n';
const SIZED = 'PUT /b HTTP/1.1\r\nContent-Length: 2\r\n\r\nde';

test('a message is complete with its last byte', () => {
  const bytes = Buffer.from(CHUNKED + SIZED);
  for (let length = 0; length <= bytes.length; length++) {
    const complete = httpMessagesIn(bytes.subarray(0, length), 'REQUEST').filter(({ isComplete }) => isComplete);
    const count = Number(length >= CHUNKED.length) + Number(length === bytes.length);
    expect(complete.map(({ method, path, body }) => `${method} ${path} ${body.toString()}`)).toEqual(
      ['POST /a abc', 'PUT /b de'].slice(0, count),
    );
  }
});

test('a head that is cut off keeps its headers, with all their bits', () =>
  expect(startOfMessage(Buffer.from('HTTP/1.1 200 OK\r\nX-Name: Zoë\r', 'latin1'), 'RESPONSE')?.rawHeaders).toEqual([['X-Name', 'Zoë']]));

test('another protocol has no messages', () => expect(httpMessagesIn(Buffer.from('EHLO shop\r\n\r\n'), 'REQUEST')).toEqual([]));
