// @own-process It looks at the globals before the guard is installed, or leaves it in a failed state.
import http from 'node:http';
import net from 'node:net';
import { expect, test, vi } from 'vitest';
import { racesScenario } from '../races/scenario.js';
import { simulation } from './simulation.js';

const declare = (): unknown => simulation('probed', () => undefined);
const describeRaces = (): unknown => racesScenario({ app: './app.js', requests: { add: ['POST', '/'] } }, import.meta.filename);

function without(owner: object, name: string): () => void {
  const descriptor = Object.getOwnPropertyDescriptor(owner, name)!;
  Reflect.deleteProperty(owner, name);
  return () => void Object.defineProperty(owner, name, descriptor);
}

test('a Node whose internals have changed is refused, with the parts and a remedy', () => {
  const restores = [without(net.Server.prototype, '_listen2'), without(http.OutgoingMessage.prototype, '_storeHeader')];
  try {
    expect(declare).toThrow(/rely on: the handles of sockets, the headers of HTTP messages; use Node 26/);
    expect(describeRaces).toThrow(/rely on: the handles of sockets/);
  } finally {
    for (const restore of restores) restore();
  }
});

test('an older Node is refused', () => {
  const descriptor = Object.getOwnPropertyDescriptor(process.versions, 'node')!;
  Object.defineProperty(process.versions, 'node', { value: '24.9.0' });
  try {
    expect(declare).toThrow('this is Node.js 24.9.0, and kelpie-dst needs 26 or later');
  } finally {
    Object.defineProperty(process.versions, 'node', descriptor);
  }
});

test('this Node is accepted, even under the fake timers of a test', () => {
  vi.useFakeTimers();
  try {
    expect(declare).not.toThrow();
    expect(describeRaces).not.toThrow();
  } finally {
    vi.useRealTimers();
  }
});
