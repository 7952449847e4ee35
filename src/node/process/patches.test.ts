import channels from 'node:diagnostics_channel';
import http from 'node:http';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { resultOf } from '../fixtures/result-of.js';
import { printed, projectWith } from '../loader/fixtures/projects.js';

const PATCHING = `const name = process.env.HOSTNAME, channel = require('diagnostics_channel').channel('orders'), heard = [];
  const places = [Array.prototype, Buffer.prototype, Reflect, require('net'), require('http').Server.prototype, globalThis, Function('return this')()];
  console.log(places.filter((place) => 'mark' in place).length, channel.hasSubscribers);
  for (const place of places.slice(0, -1)) Object.defineProperty(place, 'mark', { value: name });
  delete Math.hypot;
  channel.subscribe((from) => heard.push(from));
  setTimeout(() => { globalThis.late = name; channel.publish(name); }, 100);
  setTimeout(() => console.log(places.every((place) => place.mark === name), late, heard.join(), typeof Math.hypot), 200);
  setTimeout(() => (Map.prototype.veryLate = true), 300);`;

test('what a process patches is its own, and ends with it', async () => {
  const entry = join(projectWith({ 'main.js': PATCHING }), 'main.js');
  const before = Object.getOwnPropertyDescriptors(Object);
  const seen = await resultOf(async (sim) => {
    const hosts = ['a', 'b'].map((name) => sim.host(name, entry));
    await sim.sleep(150);
    const here = ['mark' in [], 'late' in globalThis, typeof Math.hypot, 'veryLate' in Map.prototype];
    await Promise.all(hosts.map(({ finished }) => finished));
    return [here, ...hosts.map(({ logs }) => logs)];
  });
  expect(seen).toEqual([
    [false, false, 'function', false],
    ['0 false', 'true a a undefined'],
    ['0 false', 'true b b undefined'],
  ]);
  expect(['mark' in http.Server.prototype, 'veryLate' in Map.prototype, channels.hasSubscribers('orders')]).toEqual([false, false, false]);
  expect(Object.getOwnPropertyDescriptors(Object)).toEqual(before);
});

test('freezing a built-in object is refused, because it cannot be undone', async () => {
  const main = 'try { Object.freeze(Object.prototype) } catch ({ message }) { console.log(message, Object.isFrozen(Object.freeze({}))) }';
  expect(await printed({ 'main.js': main })).toEqual([
    expect.stringMatching(/^Object\.freeze of a built-in object cannot be simulated.* true$/),
  ]);
});

const SETTINGS = `const events = require('events'), stream = require('stream'), buffer = require('buffer'), { inspect } = require('util');
  const places = [Response, Response.prototype, Headers.prototype, Request.prototype, FormData.prototype, AbortSignal, TextDecoder.prototype, Blob.prototype,
    CompressionStream.prototype, MessagePort.prototype, crypto, crypto.subtle, performance, require('http').STATUS_CODES];
  const state = () => JSON.stringify([places.map((place) => place.mark), events.defaultMaxListeners, events.captureRejections, buffer.INSPECT_MAX_BYTES,
    stream.getDefaultHighWaterMark(false), stream.getDefaultHighWaterMark(true), inspect.defaultOptions.depth, require('dns').getDefaultResultOrder()]);
  const change = () => {
    for (const place of places) place.mark = 1;
    events.defaultMaxListeners++, buffer.INSPECT_MAX_BYTES++, inspect.defaultOptions.depth++, events.captureRejections = true;
    stream.setDefaultHighWaterMark(false, 5), stream.setDefaultHighWaterMark(true, 6), require('dns').setDefaultResultOrder('ipv4first');
    return state();
  };
  console.log(state());
  if (process.argv[2] === 'late') setTimeout(change, 1000);
  else { const changed = change(); setTimeout(() => console.log(state() === changed), 10); }`;

test('patches of web classes and settings of Node reach no other host and no later run', async () => {
  const entry = join(projectWith({ 'main.js': SETTINGS }), 'main.js');
  const [first, second, late] = await resultOf(async (sim) => {
    const hosts = ['a', 'b', 'late'].map((name) => sim.host(name, entry, { args: [name] }));
    await Promise.all(hosts.map(({ finished }) => finished));
    return hosts.map(({ logs }) => logs);
  });
  const [untouched] = late ?? [];
  expect(untouched).toMatch(/^\[\[[nul,]+\],10,false,50,\d{5},16,2,"verbatim"\]$/);
  expect([first, second]).toEqual([
    [untouched, 'true'],
    [untouched, 'true'],
  ]);
});
