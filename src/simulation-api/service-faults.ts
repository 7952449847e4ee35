/** Faults of outside services, for hosts that serve `host.request`. These requests have no status or framing, so most faults become errors. */
import type { Clock } from '../core/ports.js';
import type { ServiceVerdict } from '../core/seams.js';
import type { JsonValue } from './sim.js';

/** Handles a request as the fault says. Rejects for an error response, and never settles for a lost one. */
export async function handleUnder(verdict: ServiceVerdict, handle: () => Promise<JsonValue> | JsonValue, clock: Clock): Promise<JsonValue> {
  if (verdict.kind === 'delay') await clock.sleep(verdict.micros);
  if (verdict.kind === 'duplicate') await handle();
  const body = 'acted' in verdict && !verdict.acted ? null : await handle();
  switch (verdict.kind) {
    case 'delay':
    case 'duplicate':
      return body;
    case 'answer':
      return verdict.body;
    case 'status':
      throw new Error(`status ${verdict.status}`);
    case 'fail':
      if (verdict.code === 'timeout') return new Promise<never>(() => undefined);
      throw new Error(verdict.code);
    case 'garble':
      throw new Error('the response is damaged');
    case 'inflate':
      throw new Error('the response is too large');
  }
}
