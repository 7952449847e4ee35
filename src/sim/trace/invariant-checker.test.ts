import { describe, expect, it } from 'vitest';
import type { TraceEvent } from '../../core/trace.js';
import type { Invariant } from '../../core/invariant.js';
import { InvariantChecker, Subscribers } from './invariant-checker.js';

const event = (type: string, index = 0): TraceEvent => ({ index, at: index, node: 'n1', incarnation: 1, cause: -1, body: { type } });

describe('the subscribers of an event', () => {
  it('are those of its type and those of all types, in their order', () => {
    const subscribers = new Subscribers([
      { name: 'a', eventTypes: ['x'] },
      { name: 'b', eventTypes: undefined },
      { name: 'c', eventTypes: ['y', 'x'] },
    ]);
    const names = (type: string): string[] => subscribers.of(type).map(({ name }) => name);
    expect([names('x'), names('y'), names('z'), names('x')]).toEqual([['a', 'b', 'c'], ['b', 'c'], ['b'], ['a', 'b', 'c']]);
  });
});

describe('checkers', () => {
  const seenBy: string[] = [];
  const invariant = (id: string, eventTypes?: readonly string[]): Invariant => ({
    id,
    statement: `${id} sees nothing bad`,
    kind: 'always',
    ...(eventTypes === undefined ? {} : { eventTypes }),
    start: () => ({
      observe({ body, at }) {
        seenBy.push(`${id} ${body.type}`);
        return body.type === 'bad' ? { expected: 'good', seen: 'bad', atMicros: at, nodes: ['n1'], event: 0 } : undefined;
      },
    }),
  });

  it('get events of their types, and no more after a violation', () => {
    const checker = new InvariantChecker([invariant('all'), invariant('some', ['bad'])], {});
    for (const type of ['good', 'bad', 'bad']) checker.observe(event(type));
    expect(seenBy).toEqual(['all good', 'all bad', 'some bad']);
    expect(checker.violations.map((violation) => violation.invariant)).toEqual(['all', 'some']);
    expect(checker.judgements()).toEqual({ all: 'violated', some: 'violated' });
  });

  it('go on past an accepted violation, and past no other', () => {
    const checker = new InvariantChecker([invariant('known'), invariant('new')], {}, 1, undefined, (one) => one.invariant === 'known');
    checker.observe(event('bad'));
    expect(checker.violations.map((violation) => violation.invariant)).toEqual(['new']);
  });

  it.each([
    [null, 'null'],
    [false, 'a boolean'],
    [Promise.resolve(), 'a promise'],
  ])('that return %s are named in an error', (result, words) => {
    const wrong = { ...invariant('wrong'), start: () => ({ observe: () => result as never, finish: () => result as never }) };
    const checker = new InvariantChecker([wrong], {});
    expect(() => checker.observe(event('good'))).toThrow(`invariant 'wrong': observe returned ${words}`);
    expect(() => checker.finish(true)).toThrow(`invariant 'wrong': finish returned ${words}`);
  });

  it('in batches, see the same events in the same order, and the last ones at the end', () => {
    seenBy.length = 0;
    const checker = new InvariantChecker([invariant('all'), invariant('some', ['bad'])], {}, 2);
    for (const type of ['good', 'fine', 'bad']) checker.observe(event(type));
    expect([seenBy.join(), checker.violations.length]).toEqual(['all good,all fine', 0]);
    checker.catchUp();
    expect(seenBy.slice(2)).toEqual(['all bad', 'some bad']);
    expect(checker.judgements()).toEqual({ all: 'violated', some: 'violated' });
  });
});
