/**
 * `npm run specs:mutants -- [COUNT] [SEED] [SPEC...]`: changes one line of the rules of each spec at a time, and counts how many changes violate
 * an invariant. Prints the counts, and to stderr the changes that no invariant notices although they lead to new states.
 * With `12 1`, 63 of 156 changes violate an invariant, 24 reach more states or a bound unnoticed, and 69 deadlock or reach no more states.
 */
import { specsNamed } from '../runner/spec-checking/model-checkers/check-all.js';
import { embeddedChecker } from '../runner/spec-checking/model-checkers/embedded.js';
import { ModelCheckError } from '../runner/spec-checking/model-checkers/model-check-error.js';
import { type CheckResult, DEFAULT_BOUNDS, type ModelChecker } from '../runner/spec-checking/model-checkers/model-checker.js';
import { findTlc, tlcChecker } from '../runner/spec-checking/model-checkers/tlc.js';
import { drawn, mutantsOf } from './spec-mutants.js';
import type { Model } from '../src/core/tla.js';

const [count = '20', seed = '1', ...names] = process.argv.slice(2);
/** A mutant may have endless states. */
const SECONDS_MAX = 30;
// TLC is faster on large models.
const checker: ModelChecker = await findTlc().then(tlcChecker, () => embeddedChecker);

/** Undefined for a mutant that is no valid model. */
async function resultOf(model: Model): Promise<CheckResult | 'endless' | undefined> {
  try {
    return await checker.check(model, { traceless: true, bounds: { ...DEFAULT_BOUNDS, seconds: SECONDS_MAX } });
  } catch (error) {
    if (!(error instanceof ModelCheckError) || error.environment) throw error;
    return ['states-bound', 'time-bound', 'memory-bound'].includes(error.code) ? 'endless' : undefined;
  }
}

const total = { checked: 0, noticed: 0, more: 0 };
const row = (cells: readonly (string | number)[]): void => console.log(`| ${cells.join(' | ')} |`);
row(['spec', 'changed lines', 'violate an invariant', 'reach more states unnoticed']);
row(['---', '---', '---', '---']);
for (const { module, good } of specsNamed(names).specs) {
  const before = await resultOf(good.model);
  if (before === undefined || before === 'endless') throw new Error(`${module} cannot be checked`);
  const figures = { checked: 0, noticed: 0, more: 0 };
  for (const mutant of drawn(mutantsOf(good.model.source), Number(seed))) {
    if (figures.checked === Number(count)) break;
    const result = await resultOf({ ...good.model, source: mutant.source });
    if (result === undefined) continue;
    figures.checked++;
    if (result !== 'endless' && result.verdict === 'violated') figures.noticed++;
    else if (result === 'endless' || (result.verdict === 'holds' && result.distinctStates > before.distinctStates)) {
      figures.more++;
      console.error(`${module}.tla:${mutant.line}: ${mutant.before.trim()}  ->  ${mutant.after.trim()}`);
    }
  }
  row([`\`${module}\``, figures.checked, figures.noticed, figures.more]);
  for (const key of ['checked', 'noticed', 'more'] as const) total[key] += figures[key];
}
row(['all', total.checked, `${total.noticed} (${Math.round((100 * total.noticed) / total.checked)} %)`, total.more]);
