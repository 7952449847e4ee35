import { expect, test } from 'vitest';
import { defineActor } from './define-actor.js';

const define = (fields) => defineActor({ name: 'cart', state: () => null, operations: { get: () => null }, ...fields });

test('an actor may have own fields with the names of retired options of tests', () => {
  expect(() => define({ defaults: { currency: 'EUR' }, strict: false })).not.toThrow();
});

test('strictCalls of an actor is accepted only if it is on', () => {
  expect(() => define({ strictCalls: true })).not.toThrow();
  expect(() => define({ strictCalls: false })).toThrow("cart: 'strictCalls: false' is not supported");
});
