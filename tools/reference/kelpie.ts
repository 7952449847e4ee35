/** The pages about Kelpie: its catalogue, and the settings of a node. */
import { join } from 'node:path';
import { ALARM_ROWS, alarmsMatchTroubles } from '../../invariants/bounds/alarms/alarms-match-troubles.js';
import { DIRECTIONS, PROMISES, settingsAreKept } from '../../invariants/bounds/settings/settings-are-kept.js';
import { readSpecs } from '../../runner/tla/model-checkers/spec-catalogue.js';
import { catalogue } from '../../scenarios/deployed/built-in-catalogue.js';
import type { Invariant } from '../../src/core/invariant.js';
import { agentOptions } from '../../src/kelpie/agents/agent-options.js';
import { kelpieConfig } from '../../src/kelpie/settings/config.js';
import { exportsOf } from './exports.js';
import { code, GENERATED, table } from './markdown.js';

/** The directions of settings that no invariant checks, by their reason. */
function uncheckedSettings(): readonly string[] {
  const bounds = new Map<string, readonly string[]>();
  for (const [setting, sides] of Object.entries(PROMISES)) {
    for (const direction of DIRECTIONS) {
      const side = sides[direction];
      const bound = `${code(setting)} (${direction === 'atMost' ? 'upper' : 'lower'})`;
      if ('unchecked' in side) bounds.set(side.unchecked, [...(bounds.get(side.unchecked) ?? []), bound]);
    }
  }
  return [...bounds].map(([reason, some]) => `- ${some.join(', ')}. ${reason}`);
}

const idsOf = (invariants: readonly { readonly id: string }[]): string => invariants.map(({ id }) => code(id)).join(', ');

const ownIdsOf = ({ rows }: Pick<Invariant, 'rows'>): string =>
  Object.keys(rows?.statements ?? {})
    .map(code)
    .join(', ');

const rowsOfTables = (): readonly string[] => [
  '### Settings',
  '',
  `\`settings-are-kept\` checks [the settings](../../invariants/bounds/settings/) as upper and lower bounds. Some of its rules report these ids instead: ${ownIdsOf(settingsAreKept)}.`,
  '',
  'These bounds are not checked:',
  '',
  ...uncheckedSettings(),
  '',
  '### Alarms and reactions',
  '',
  `\`alarms-match-troubles\` has [${ALARM_ROWS.length} rules](../../invariants/bounds/alarms/) that compare what nodes conclude with what the simulator has done. Some report these ids instead: ${ownIdsOf(alarmsMatchTroubles)}.`,
  '',
];

const mirrorsOf = (module: string, invariants: readonly Pick<Invariant, 'id' | 'spec'>[]): string =>
  invariants
    .flatMap(({ id, spec = '' }) => (spec.startsWith(`${module}!`) ? [`${code(id)} (${spec.slice(module.length + 1)})`] : []))
    .join(', ');

export function cataloguePage(): string {
  const { scenarios, invariants } = catalogue;
  const withoutSpec = invariants.filter(({ spec }) => spec === undefined);
  return [
    '# Scenarios, invariants and specs of Kelpie',
    '',
    `${GENERATED} [Detection](../reports/detection.md) lists the known bugs.`,
    '',
    '## Scenarios',
    '',
    `\`kelpie-dst list scenarios\` describes each of them: ${idsOf(scenarios)}.`,
    '',
    '## Invariants',
    '',
    '`kelpie-dst list invariants` prints the statement of each invariant, and so does the report of its violation.',
    '',
    `[Many mirror an operator of a spec](#specs). Of the others, these are checked at every event: ${idsOf(withoutSpec.filter(({ kind }) => kind === 'always'))}.`,
    '',
    `These are checked at the end of a run: ${idsOf(withoutSpec.filter(({ kind }) => kind === 'eventually'))}.`,
    '',
    ...rowsOfTables(),
    '## Specs',
    '',
    ...table(
      ['Spec', 'Subject', 'Invariants, each with its operator'],
      readSpecs().map(({ module, summary }) => [code(module), summary, mirrorsOf(module, invariants)]),
    ),
  ].join('\n');
}

const UNITS = [
  ['h', 3_600_000_000],
  ['min', 60_000_000],
  ['s', 1_000_000],
  ['ms', 1_000],
] as const;

function shown(name: string, value: unknown): string {
  if (typeof value !== 'number') return code(String(value));
  const unit = name.endsWith('Micros') && value > 0 ? UNITS.find(([, micros]) => value % micros === 0) : undefined;
  return unit === undefined ? String(value) : `${value} (${value / unit[1]} ${unit[0]})`;
}

/** The fields of an interface, with their comments and defaults. */
function settingsOf(path: string, type: string, defaults: object): readonly string[] {
  const declaration = exportsOf(path).get(type)?.declaration ?? '';
  const fields = [...declaration.matchAll(/(?:\/\*\*((?:(?!\*\/)[\s\S])*)\*\/\s*)?readonly (\w+)\??:/g)];
  if (fields.length === 0) throw new Error(`${path} has no interface ${type}`);
  const values = new Map<string, unknown>(Object.entries(defaults));
  return table(
    ['Setting', 'Default', 'Description'],
    fields.map(([, comment = '', name = '']) => [
      code(name),
      values.has(name) ? shown(name, values.get(name)) : 'none',
      comment.replaceAll(/\s*\n\s*\*?\s*/g, ' ').trim(),
    ]),
  );
}

/** @param root of the repository, after a build */
export function settingsPage(root: string): string {
  const built = join(root, 'dist', 'src', 'kelpie');
  return [
    '# Settings of a Kelpie node',
    '',
    `${GENERATED} [Kelpie runtime](kelpie-runtime.md#settings) says how to choose them.`,
    '',
    '## `kelpie`',
    '',
    ...settingsOf(join(built, 'settings', 'config.d.ts'), 'KelpieConfig', kelpieConfig()),
    '## `agents`',
    '',
    ...settingsOf(join(built, 'agents', 'agent-options.d.ts'), 'AgentOptions', agentOptions()),
  ].join('\n');
}
