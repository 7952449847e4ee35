/** A call of a tool takes milliseconds, so faults hardly ever meet one. These tools are often slow, or fail after they have had their effect. */
import { type Micros, type Platform, ServiceError, type Services } from '../../../src/core/ports.js';
import { utf8 } from '../../../src/kelpie/values/json.js';

/** Less than `agents.peerMicros`. */
const SLOW_MICROS: Micros = 1_000_000;
/** More bytes than an agent keeps. */
const LONG_RESULT = JSON.stringify({ content: 'wörd '.repeat(3_000) });

export function withUnreliableTools({ services, clock, random }: Platform): Services {
  const choices = random.fork('unreliable tools');
  return {
    async call(request) {
      if (request.service !== 'tools') return services.call(request);
      const way = choices.pick(['well', 'well', 'slow', 'slow', 'slow', 'reset', 'error', 'busy'] as const);
      if (way === 'busy') return { status: 429, headers: {}, body: new Uint8Array() };
      if (choices.chance(1, 16)) return { status: 403, headers: {}, body: utf8('not allowed') };
      const untilMicros = clock.monotonicMicros() + SLOW_MICROS;
      const response = await services.call(request);
      if (way === 'slow') await clock.sleep(Math.max(0, untilMicros - clock.monotonicMicros()));
      if (way === 'reset') throw new ServiceError('reset', 'the tool has closed the connection');
      if (way === 'well' && choices.chance(1, 8)) return { ...response, body: utf8(LONG_RESULT) };
      return way === 'error' ? { ...response, status: 503 } : response;
    },
  };
}
