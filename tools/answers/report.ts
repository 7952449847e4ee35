/** Which invariant notices a wrong field of an answer: as a table, and as the examples that the gate repeats. */
import { counted } from '../../reports/text.js';
import { SCENARIOS_MAX } from './survey.js';
import type { Field, Lie } from './lie.js';

/** How a storm against one lie ended. */
export interface Result {
  readonly lie: Lie;
  /** The invariant that noticed it, in this seed of this scenario. */
  readonly found: { readonly by: string; readonly scenario: string; readonly seed: number } | undefined;
  /** Answers that were wrong. */
  readonly changed: number;
}

/** A client that falls over an answer, or waits for ever, does not judge it. */
const ACCIDENTS: ReadonlySet<string> = new Set(['crash', 'hang', 'liveness']);
export const isNoticed = ({ found }: Result): boolean => found !== undefined && !ACCIDENTS.has(found.by);

interface Row extends Field {
  readonly results: readonly Result[];
}

const code = (text: string): string => `\`${text}\``;
const WHOLE = 'the whole answer';
const fieldOf = (path: string): string => (path === '' ? WHOLE : code(path));

/** Operations on agents come first, since users see most of them. */
const rank = ({ operation }: Field): number => (operation.startsWith('agent ') ? 0 : operation.startsWith('call of ') ? 1 : 2);

function rowsOf(results: readonly Result[]): readonly Row[] {
  const rows = new Map<string, Result[]>();
  for (const result of results) {
    const name = JSON.stringify([result.lie.operation, result.lie.path]);
    rows.set(name, [...(rows.get(name) ?? []), result]);
  }
  const order = (a: Row, b: Row): number =>
    rank(a) - rank(b) || (a.operation < b.operation ? -1 : a.operation > b.operation ? 1 : a.path < b.path ? -1 : 1);
  return Array.from(
    rows.values(),
    (own): Row => ({ operation: own[0]?.lie.operation ?? '', path: own[0]?.lie.path ?? '', results: own }),
  ).sort(order);
}

function rowText({ operation, path, results }: Row): string {
  const noticed = results.filter(isNoticed);
  const [example] = noticed;
  const by = [...new Set(noticed.map(({ found }) => found?.by ?? ''))];
  const cells = [
    operation,
    fieldOf(path),
    by.join(', ') || '**nobody**',
    noticed.map(({ lie }) => lie.way).join(', '),
    results
      .filter((result) => !isNoticed(result))
      .map(({ lie, changed, found }) => `${lie.way} (${found === undefined ? counted(changed, 'answer') : found.by})`)
      .join(', '),
    example?.found === undefined ? '' : `${code(example.lie.way)} in ${example.found.scenario} ${example.found.seed}`,
  ];
  return `| ${cells.join(' | ')} |`;
}

export interface Totals {
  readonly fields: number;
  readonly read: number;
  readonly unread: readonly Field[];
}

/** Counts fields, without whole answers. A field is read if some lie about it is noticed. */
export function totalsOf(results: readonly Result[]): Totals {
  const rows = rowsOf(results).filter(({ path }) => path !== '');
  const unread = rows.filter((row) => !row.results.some(isNoticed));
  return { fields: rows.length, read: rows.length - unread.length, unread };
}

export function answersReport(results: readonly Result[], seeds: number, seedsMax: number): string {
  const { fields, read, unread } = totalsOf(results);
  const lies = results.filter(({ lie }) => lie.path !== '');
  return `${[
    '# Who reads the answers',
    '',
    'Clients see one field of an answer wrong, in every answer of a run, and the run has to fail. Each',
    `wrong value is tried in the first ${seeds} default seeds of the ${SCENARIOS_MAX} scenarios where it changes most answers. A field of which nobody notices any is`,
    `tried in ${seedsMax} seeds.`,
    '`[]` is an element of a list, `{}` an entry of a map; of several, the last one is wrong.',
    '',
    `Invariants read ${read} of ${counted(fields, 'field')}. They notice ${lies.filter(isNoticed).length} of ${counted(lies.length, 'lie')} about them.`,
    ...(unread.length === 0
      ? []
      : ['', `Nobody reads: ${unread.map(({ operation, path }) => `${fieldOf(path)} of ${operation}`).join(', ')}.`]),
    '',
    '| the wrong value | is |',
    '| --- | --- |',
    '| `empty` | an empty text, list or object, 0, or false |',
    '| `older`, `other` | what the same field had before in this run, for the same object or for another one |',
    '| `off by one`, `negate` | the next number, the opposite |',
    '| `drop last`, `swap`, `invent` | a list without its last element, with two elements in the wrong order, with one too many; or a text that never was |',
    '',
    '| operation | field | read by | noticed | not noticed | example |',
    '| --- | --- | --- | --- | --- | --- |',
    ...rowsOf(results).map(rowText),
  ].join('\n')}\n`;
}

/** One lie about each field that is read, with a run that notices it. */
export interface Example extends Lie {
  readonly scenario: string;
  readonly seed: number;
}

export const examplesOf = (results: readonly Result[]): readonly Example[] =>
  rowsOf(results).flatMap((row): readonly Example[] => {
    const first = row.results.find(isNoticed);
    return first?.found === undefined ? [] : [{ ...first.lie, scenario: first.found.scenario, seed: first.found.seed }];
  });
