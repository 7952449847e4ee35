import { expect, test } from 'vitest';
import { Links } from './links.js';

test('a host that joins a machine inherits a hold by hand, but not a timed one', () => {
  const timers: (() => void)[] = [];
  const links = new Links({ random: () => undefined, after: (...args: never[]) => timers.push(args[3] as never) } as never);
  links.change('a', 'db', { isHolding: true });
  links.holdFor({ from: 'a', to: 'cache', fromMicros: 0, untilMicros: 9 });
  timers[0]?.();
  links.copy('a', 'b');
  const holds = (from: string, to: string) => links.find(from, to)?.holds(() => undefined);
  expect([holds('b', 'db'), holds('a', 'cache'), holds('b', 'cache')]).toEqual([true, true, false]);
});
