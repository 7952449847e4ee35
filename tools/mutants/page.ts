/** Writes `docs/reports/mutants.md`: how many mutants a storm finds, and which survive. */
import { counted } from '../../reports/text.js';
import { isDrawn, type Sample } from './mutant.js';
import type { MutantResult } from './results.js';
import type { Kind, MutantVerdict } from './verdicts.js';
import { wilson } from './wilson.js';

export interface PageInput {
  /** Keys of all mutants of each file, including those that were not run. */
  readonly keys: ReadonlyMap<string, readonly string[]>;
  readonly results: readonly MutantResult[];
  /** Digests of the current files. */
  readonly digests: ReadonlyMap<string, string>;
  readonly verdicts: readonly MutantVerdict[];
}

/** Counts of one directory, or of all files. */
export interface MutantTally {
  /** Mutants that do not compile. They are not run. */
  readonly refused: number;
  readonly run: number;
  readonly killed: number;
  readonly survived: number;
  readonly unreached: number;
  /** Mutants that no storm found, by their verdict. */
  readonly read: Readonly<Record<Kind, number>>;
}

/** The samples that were run completely over all mutated files. An incomplete sample would contain too many quick mutants. */
function finishedSamples({ keys, results }: Pick<PageInput, 'keys' | 'results'>): readonly Sample[] {
  const known = new Set(results.map(({ key }) => key));
  const all = [...keys.values()].flat();
  const samples = new Map<string, Sample>();
  for (const { sample } of results) if (sample !== null) samples.set(sampleText(sample), sample);
  return [...samples.values()].filter((sample) => all.every((key) => known.has(key) || !isDrawn(key, sample)));
}

const sampleText = ({ oneIn, seed }: Sample): string => (oneIn === 1 ? 'all' : `one in ${oneIn} from seed ${seed}`);

/** The results that count for scores: those of mutants in a complete sample. Other mutants were not chosen at random. */
export function drawnOf(input: Pick<PageInput, 'keys' | 'results'>): readonly MutantResult[] {
  const samples = finishedSamples(input);
  return input.results.filter(({ key }) => samples.some((sample) => isDrawn(key, sample)));
}

export function tallyOf(results: readonly MutantResult[], verdicts: readonly MutantVerdict[]): MutantTally {
  const kinds = new Map(verdicts.map(({ key, kind }) => [key, kind]));
  const read: Record<Kind, number> = { equivalent: 0, telemetry: 0, 'unit-tests': 0, hole: 0 };
  const times = (status: MutantResult['status']): number => results.filter((result) => result.status === status).length;
  for (const { key, status } of results) {
    const kind = kinds.get(key);
    if (isAlive({ status }) && kind !== undefined) read[kind]++;
  }
  const refused = times('refused');
  return {
    refused,
    run: results.length - refused,
    killed: times('killed'),
    survived: times('survived'),
    unreached: times('unreached'),
    read,
  };
}

const isAlive = ({ status }: Pick<MutantResult, 'status'>): boolean => status === 'survived' || status === 'unreached';

/** `part` out of `whole`. */
interface Part {
  readonly part: number;
  readonly whole: number;
}

const scorePart = {
  plain: ({ killed, run }: MutantTally): Part => ({ part: killed, whole: run }),
  invariants: ({ killed, run, read }: MutantTally): Part => ({ part: killed, whole: run - read.equivalent - read.telemetry }),
  tests: ({ killed, run, read }: MutantTally): Part => ({
    part: killed + read['unit-tests'],
    whole: run - read.equivalent - read.telemetry,
  }),
};

/** Share of all mutants that the storm killed, in percent, rounded down; null when none was run. */
export const plainScore = (tally: MutantTally): number | null => percent(scorePart.plain(tally));

/** The same share without mutants that are equivalent or change only telemetry. */
export const scoreOfInvariants = (tally: MutantTally): number | null => percent(scorePart.invariants(tally));

/** The same share, where unit tests may kill a mutant too. */
export const scoreWithTests = (tally: MutantTally): number | null => percent(scorePart.tests(tally));

const percent = ({ part, whole }: Part): number | null => (whole === 0 ? null : Math.floor((100 * part) / whole));

/** `36 % (25–49)`. */
function withInterval({ part, whole }: Part): string {
  const score = percent({ part, whole });
  if (score === null) return '-';
  const { low, high } = wilson(part, whole);
  return `${score} % (${Math.floor(100 * low)}–${Math.ceil(100 * high)})`;
}

export function mutantsPage({ keys, results, digests, verdicts }: PageInput): string {
  const drawn = drawnOf({ keys, results });
  const all = tallyOf(drawn, verdicts);
  const total = [...keys.values()].reduce((sum, own) => sum + own.length, 0);
  const files = [...keys.keys()].sort();
  const alive = files.flatMap((file) => results.filter((result) => result.file === file && isAlive(result)).sort(byPlace));
  const seconds = drawn.filter(({ status }) => status !== 'refused').reduce((sum, result) => sum + result.seconds, 0);
  const runs = [...new Set(results.map((result) => result.runs))].sort((a, b) => a - b);
  const sameTrace = drawn.filter((result) => result.status === 'survived' && result.differing === 0).length;
  const earlier = drawn.filter(({ file, digest }) => digest !== digests.get(file)).length;
  const further = results.length - drawn.length;
  return [
    '# Mutants of the runtime',
    '',
    'Written by `npm run mutants`; do not edit. The verdicts of [verdicts.ts](../../tools/mutants/verdicts.ts) are model-labelled. Stryker changes one place of a',
    `[critical file](../../tools/mutants/critical.ts) at a time. A storm of ${runs.join(' or ') || 'no'} runs over all scenarios, with invariants and conformance checks, must find the change.`,
    'A survivor is either equivalent, or shows a gap in invariants and workloads.',
    '',
    `${counted(drawn.length, 'mutant')} of ${total} ${drawn.length === 1 ? 'was' : 'were'} drawn (${drawText(finishedSamples({ keys, results }))}). The storm killed ${all.killed}. ${all.survived} survived, of`,
    `which ${sameTrace} left the trace of every run unchanged. No run reached the code of ${all.unreached}. Not compiled, and therefore ignored: ${all.refused}. A mutant takes`,
    `${(all.run === 0 ? 0 : seconds / all.run).toFixed(0)} s on average, on one worker of the machine that wrote this page.`,
    ...(earlier === 0
      ? []
      : [
          `${counted(earlier, 'result')} ${earlier === 1 ? 'is' : 'are'} from an earlier version of the file, in which the mutated line was the same.`,
        ]),
    ...(further === 0
      ? []
      : [
          `${counted(further, 'more result')} ${further === 1 ? 'does' : 'do'} not count for the scores: chosen by key, or from an incomplete sample.`,
        ]),
    '',
    'Scores are percentages, rounded down, with the 95 % confidence interval of Wilson for all mutants. The interval is valid only for invariants and',
    'tests that are older than the sample. Those that were written for one of its survivors raise the score of this sample, but not of other mutants.',
    '',
    `- ${withInterval(scorePart.plain(all))} of all mutants are killed by the storm;`,
    `- ${withInterval(scorePart.invariants(all))} without the ${all.read.equivalent} equivalent ones and the ${all.read.telemetry} that change only telemetry, speed or messages;`,
    all.read['unit-tests'] === 0
      ? '- no survivor is known to be killed by unit tests; `--tests` tries them.'
      : `- ${withInterval(scorePart.tests(all))} of these, if the ${all.read['unit-tests']} that unit tests kill count too.`,
    '',
    '## Survivors',
    '',
    '*runs*: runs of the storm that reach the mutant. *differ*: how many of them had another trace than without it.',
    '',
    ...(alive.length === 0
      ? ['None.']
      : ['| mutant | place | original | replacement | runs | differ | verdict |', '| --- | --- | --- | --- | ---: | ---: | --- |']),
    ...alive.map((result) => {
      const verdict = verdicts.find(({ key }) => key === result.key);
      const place = `${result.file.replace('src/kelpie/', '')}:${result.span.start.line + 1}`;
      const verdictText = verdict === undefined ? '' : `${verdict.kind}: ${verdict.why}`;
      const { attempts, differing } = result.status === 'survived' ? result : { attempts: 0, differing: 0 };
      return row([`\`${result.key}\``, place, code(result.original), code(result.replacement), attempts, differing, verdictText]);
    }),
    '',
  ].join('\n');
}

/** Describes the samples. A sample contains all smaller ones with the same seed. */
function drawText(samples: readonly Sample[]): string {
  const widest = samples.filter(({ oneIn, seed }) => !samples.some((other) => other.seed === seed && other.oneIn < oneIn));
  return widest.map(sampleText).join('; ') || 'no sample is complete';
}

const byPlace = ({ span: a }: MutantResult, { span: b }: MutantResult): number =>
  a.start.line - b.start.line || a.start.column - b.start.column;

const row = (cells: readonly (string | number)[]): string => `| ${cells.join(' | ')} |`;

const CODE_MAX = 70;

/** Code for a cell of a table: on one line, and shortened. */
function code(text: string): string {
  const line = text.replaceAll(/\s+/g, ' ').trim();
  const short = line.length > CODE_MAX ? `${line.slice(0, CODE_MAX)} …` : line;
  if (short === '') return '';
  const ticks = Math.max(0, ...(short.match(/`+/g) ?? []).map((run) => run.length));
  const fence = '`'.repeat(ticks + 1);
  const pad = ticks === 0 ? '' : ' ';
  return `${fence}${pad}${short.replaceAll('|', '\\|')}${pad}${fence}`;
}

/** Verdicts on mutants that no longer exist because their code has changed. `keys`: those of all files. */
export function staleVerdicts(verdicts: readonly MutantVerdict[], keys: PageInput['keys']): readonly MutantVerdict[] {
  const known = new Set([...keys.values()].flat());
  return verdicts.filter(({ key }) => !known.has(key));
}

/** Survivors without a verdict. */
export function withoutVerdict(results: readonly MutantResult[], verdicts: readonly MutantVerdict[]): readonly MutantResult[] {
  const read = new Set(verdicts.map(({ key }) => key));
  return results.filter((result) => isAlive(result) && !read.has(result.key));
}
