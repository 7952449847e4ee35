import { expect, test } from 'vitest';
import { followMessage } from './event-source.js';

const headers = new Headers({ 'content-type': 'text/event-stream' });
const turn = (id) => `id: ${id}\nevent: turn\ndata: {"turn":${id}}\n\n`;

test('resumes after the last id of any whole event', async () => {
  const streams = [`retry: 1\n\n${turn(1)}id: 2\nevent: error\ndata: {}\n\nid: 9\n`, `${turn(3)}event: done\ndata: {"status":"done"}\n\n`];
  const resumed = [];
  const end = await followMessage('http://127.0.0.1/', async (sent) => {
    resumed.push(sent['last-event-id']);
    return { text: streams.shift(), headers };
  });
  expect(resumed).toEqual([undefined, '2']);
  expect(end).toEqual({ status: 'done', turns: [{ turn: 1 }, { turn: 3 }] });
});

test('ends with the error of a connection', async () => {
  await expect(followMessage('http://127.0.0.1/', () => Promise.reject(new Error('gone')))).rejects.toThrow('gone');
});
