/**
 * Fields that were renamed after kelpie-dst 0.1.0 (commit 0fd875a). Programs and scripts that read the old names keep working, so these
 * values carry both. This folder is the only place that knows the old names.
 */

export interface FormerTraceEventFields {
  /** @deprecated Use `incarnation`. */
  readonly life: number;
}

export interface FormerViolationFields {
  /** @deprecated Use `statement`. */
  readonly promise: string;
}

export interface FormerSpecReportFields {
  /** @deprecated Use `instances`. */
  readonly walks: number;
}

/** @deprecated Use `Buggify`. */
export interface Choices {
  choose(site: string): boolean;
}

export interface FormerPlatformFields {
  /** @deprecated Use `buggify`. */
  readonly choices: Choices;
}

/** The buggify port under both of its names. */
export const buggifyPort = <Buggify extends Choices['choose']>(buggify: Buggify): { readonly buggify: Buggify } & FormerPlatformFields => ({
  buggify,
  choices: { choose: buggify },
});

/** Ids of invariants in saved cases and stored storm results: name of 0.1.0, then current name. */
export const FORMER_INVARIANT_IDS: ReadonlyMap<string, string> = new Map([
  ['calls-are-answered', 'shutdown-answers-calls'],
  ['every-call-answered', 'calls-end-in-time'],
]);

/** Keys of JSON documents: current name, then the name of 0.1.0. */
const FORMER_KEYS: Readonly<Record<string, string>> = {
  buggifyPoints: 'rareWays',
  determinismCheck: 'twin',
  determinismChecks: 'twins',
  emitted: 'told',
  explanation: 'told',
  faultEffects: 'potency',
  faultsWithGoals: 'faultsInSituations',
  goals: 'situations',
  hadEffect: 'potent',
  instance: 'walk',
  instances: 'walks',
  statement: 'promise',
  withoutEffect: 'impotent',
};

/** Below these keys are names that users or runs have given, which must stay as they are. */
const DATA_KEYS: ReadonlySet<string> = new Set([
  'case',
  'counts',
  'judgements',
  'sometimes',
  'event',
  'state',
  'states',
  'values',
  'variables',
]);

/** A JSON document in which each renamed key has its former name beside it. */
export function withFormerKeys(document: unknown): unknown {
  if (Array.isArray(document)) return document.map(withFormerKeys);
  if (typeof document !== 'object' || document === null) return document;
  const fields: Record<string, unknown> = {};
  for (const [key, value] of Object.entries(document)) {
    fields[key] = DATA_KEYS.has(key) ? value : withFormerKeys(value);
    const former = Object.hasOwn(FORMER_KEYS, key) ? FORMER_KEYS[key] : undefined;
    if (former !== undefined && !(former in document)) fields[former] = fields[key];
  }
  return fields;
}

/** The name by which scripts know a part of a shrunken case. */
export const formerPartKind = (kind: string): string => (kind === 'buggify point' ? 'rare way' : kind);
