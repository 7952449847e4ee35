/** Brings a case of any release into today's form. */
import { isObject } from '../../src/core/values.js';

/** Cases of 0.1.0 to 0.10.0 all have `version: 1`, so this goes by fields. Anything that is no case stays as it is, for its schema to reject. */
export function upgradedCase(stored: unknown): unknown {
  if (!isObject(stored)) return stored;
  const { defaults: _defaults, lateFailingMicros: _late, ...current } = stored as Readonly<Record<string, unknown>>;
  return current;
}
