/** With FORCE_COLOR, which CI often sets, Node colors the messages of `assert`, and what `console` and `util.styleText` format. */
import { asObject, globalObject, memberOf } from './gate.js';

const VARIABLE = 'FORCE_COLOR';

/** Returns the function that puts the variable back. */
export function hideForcedColors(): () => void {
  const env = asObject(memberOf(globalObject('process'), 'env')) ?? {};
  const forced: unknown = Reflect.get(env, VARIABLE);
  if (forced === undefined) return () => undefined;
  Reflect.deleteProperty(env, VARIABLE);
  return () => void Reflect.set(env, VARIABLE, forced);
}
