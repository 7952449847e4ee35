/** The failures of a storm, and their groups. Nothing depends on the order in which they arrive. */
import { groupedBy } from '../../../../src/core/grouped-by.js';
import { mainEffects } from '../../../../src/core/fault-effects.js';
import {
  byUrgency,
  type FailureCause,
  type FailureGroup,
  type FailureRuns,
  isOpen,
  listedGroups,
} from '../../../../reports/failure-groups.js';
import { type Catalogue, isBuiltIn } from '../../../../src/core/catalogue.js';
import { hostsOf } from '../../../../src/core/scenario-mode.js';
import { caseAt, type Plan } from '../plan.js';
import { type Failure, FAILURE_SCHEMA, type SeedResult } from '../seed-result.js';
import { type Acceptance, acceptingId } from './acceptance.js';
import { BUILT_IN, type Examination, type Examined, groupIdOf, kindIdOf, type Needs } from './causes.js';
import { kindOfSignature } from './kind.js';
import { effectsOf } from './needs.js';

/** Seeds that the report names for one group; `count` counts all of them. */
const SEEDS_NAMED_MAX = 100;

export interface Grouping {
  readonly plan: Plan;
  readonly catalogue: Catalogue;
  readonly acceptance?: Acceptance | undefined;
}

export interface Kind {
  readonly id: string;
  /** The smallest first. */
  readonly failures: readonly Failure[];
}

export interface Groups {
  readonly kinds: readonly FailureGroup[];
  /** One failure of each group that is not accepted, in the order of the summary. */
  readonly examples: readonly Failure[];
}

/** A drawn case comes first, because its seed is enough to repeat it. */
export const smaller = (a: Failure, b: Failure): number =>
  Number(a.case !== undefined) - Number(b.case !== undefined) || a.events - b.events || a.position - b.position;

/** A run that hung would take the whole hang timeout again, and one that does not repeat itself tells nothing. */
export const isRepeatable = ({ traceHash, verdict }: Failure): boolean => traceHash !== '' && verdict !== 'nondeterminism';

const keyOf = (position: number, depth = 0): string => `${position} ${depth}`;

export class Failures {
  /** The largest budget that a command had. */
  rerunsMax = 0;
  readonly #all: Failure[] = [];
  readonly #examined = new Map<string, Examined>();

  /** Keeps only the fields of a `Failure`. */
  add(result: SeedResult): void {
    this.#all.push({ ...FAILURE_SCHEMA.parse(result), case: result.case });
  }

  some(fits: (failure: Failure) => boolean): boolean {
    return this.#all.some(fits);
  }

  /** Replaces what was known of these failures, unless that was more. */
  addExamination({ failures, rerunsMax }: Examination): void {
    this.rerunsMax = Math.max(this.rerunsMax, rerunsMax);
    for (const examined of failures) {
      const key = keyOf(examined.position, examined.depth);
      const before = this.#examined.get(key)?.causes.length ?? 0;
      if (examined.causes.length >= before) this.#examined.set(key, examined);
    }
  }

  get reruns(): number {
    return [...this.#examined.values()].reduce((sum, { reruns }) => sum + reruns, 0);
  }

  examined({ position, past }: Failure): Examined | undefined {
    return this.#examined.get(keyOf(position, past?.length));
  }

  /** Of the first failure of each run, and of those that follow an accepted one. */
  kinds({ plan, catalogue, acceptance }: Grouping): readonly Kind[] {
    const hosts = new Map<string, readonly string[]>();
    const kindFromSignature = ({ scenario, position, signature, invariant, verdict }: Failure): string => {
      const hasHosts = plan.modules !== undefined && catalogue.scenarios.some(({ id }) => id === scenario);
      if (hasHosts && !hosts.has(scenario)) hosts.set(scenario, hostsOf(caseAt(plan, position, catalogue)));
      return kindOfSignature(signature ?? verdict, invariant ?? verdict, hosts.get(scenario) ?? []);
    };
    const firsts = this.#all.map((failure) => ({ ...failure, kind: failure.kind ?? kindFromSignature(failure) }));
    const sharesGroups = runsBuiltIn({ plan, catalogue });
    const idOf = (scenario: string, kind = ''): string => kindIdOf(sharesGroups ? BUILT_IN : scenario, kind);
    const sequels = [...this.#examined.values()].flatMap(({ sequel }) => (typeof sequel === 'object' ? [sequel] : []));
    const byWords = groupedBy([...firsts, ...sequels], ({ scenario, kind, wordedKind = kind }) => idOf(scenario, wordedKind));
    // An id that fits failures of several kinds would hide all but the one that was meant.
    const shared = new Set([...byWords].filter(([, own]) => own.some(({ kind }) => kind !== own[0].kind)).map(([id]) => id));
    const narrowed = <One extends Failure>(failure: One): One =>
      shared.has(idOf(failure.scenario, failure.wordedKind)) ? { ...failure, wordedKind: undefined } : failure;
    const all = firsts.map(narrowed);
    for (const failure of all) {
      const sequel = this.examined(failure)?.sequel;
      if (typeof sequel === 'object' && this.acceptingId(failure, acceptance) !== undefined)
        all.push(narrowed({ ...sequel, kind: sequel.kind ?? '', case: failure.case }));
    }
    const kinds = groupedBy(all.sort(smaller), ({ scenario, kind }) => idOf(scenario, kind));
    return [...kinds].map(([id, failures]) => ({ id, failures }));
  }

  /** Its first cause that is not accepted. Undefined if it was not examined, or if an accepted cause may hide another one. */
  needsOf(failure: Failure, acceptance: Acceptance | undefined): Needs | undefined {
    if (!isRepeatable(failure)) return undefined;
    if (failure.fired.length === 0 && failure.absences === undefined) return [];
    const { causes = [], isComplete = false } = this.examined(failure) ?? {};
    return causes.find((needs) => acceptingId(failure, needs, acceptance) === undefined) ?? (isComplete ? causes[0] : undefined);
  }

  /** Undefined unless the failure is accepted. */
  acceptingId(failure: Failure, acceptance: Acceptance | undefined): string | undefined {
    const needs = this.needsOf(failure, acceptance);
    return needs && acceptingId(failure, needs, acceptance);
  }

  /** @param reproduce the commands that run a failure again. */
  groups(grouping: Grouping, reproduce: (failure: Failure) => FailureCommands): Groups {
    const { acceptance } = grouping;
    const causeOf = (failure: Failure): string =>
      JSON.stringify([this.needsOf(failure, acceptance), this.acceptingId(failure, acceptance)]);
    const examples = new Map<FailureCause, Failure>();
    const kinds = this.kinds(grouping).map(({ id, failures }) => {
      const causes = [...groupedBy(failures, causeOf).values()].map((own) => {
        const needs = this.needsOf(own[0], acceptance);
        const example = (needs && own.find((failure) => hasOnly(failure, needs, grouping.catalogue))) ?? own[0];
        const acceptedAs = this.acceptingId(example, acceptance) ?? '';
        const accepted = acceptance?.reasons.get(acceptedAs);
        const cutShort = own.filter((failure) => (this.examined(failure)?.sequel ?? 'cut-short') === 'cut-short').length;
        const cause: FailureCause = {
          id: needs === undefined ? null : groupIdOf(id, needs),
          needs: needs ?? null,
          faults: faultsBehind(own, needs ?? [], grouping.catalogue),
          ...(accepted === undefined ? {} : { accepted, acceptedAs, cutShort }),
          ...runsOf(own, example, reproduce),
        };
        examples.set(cause, example);
        return cause;
      });
      const [smallest] = failures as readonly [Failure]; // a kind has a failure
      const { scenario, signature, verdict, place } = smallest;
      const acceptedFile = acceptance?.fileOf(scenario);
      return {
        scenario,
        signature: signature ?? verdict,
        verdict,
        ...(place && { place }),
        ...(isBuiltIn(grouping.catalogue, scenario) && { isBuiltIn: true as const }),
        ...runsOf(failures, smallest, reproduce),
        causes: causes.sort(byUrgency) as [FailureCause, ...FailureCause[]],
        ...(acceptedFile === undefined ? {} : { acceptedFile }),
      };
    });
    kinds.sort((a, b) => byUrgency(a.causes[0], b.causes[0]));
    const open = listedGroups({ failures: kinds, scenarios: [] }).filter(isOpen);
    return { kinds, examples: open.flatMap(({ causes: [first] }) => (first && examples.get(first)) ?? []) };
  }
}

const runsBuiltIn = ({ plan, catalogue }: Pick<Grouping, 'plan' | 'catalogue'>): boolean =>
  plan.modules === undefined && catalogue.shares !== undefined;

/** Few shutdowns end in a kill, so that counts only for failures that need both. */
function effectsBeside(needs: Needs, id: string, faults: Catalogue['faults']): readonly string[] {
  const effects = effectsOf(id, faults);
  const isOverrun = needs.includes('shutdown') && needs.includes('kill');
  return effects.includes('shutdown') && !isOverrun ? mainEffects(effects) : effects;
}

/** The report of such a failure can show no other cause. */
const hasOnly = ({ fired }: Failure, needs: Needs, { faults }: Catalogue): boolean =>
  fired.every((id) => effectsBeside(needs, id, faults).every((effect) => effect === 'delay' || needs.includes(effect)));

/** The faults that fired and have a needed effect. First come those with the fewest other effects, then the most frequent. */
function faultsBehind(failures: readonly Failure[], needs: Needs, { faults }: Catalogue): readonly string[] {
  const figures = [
    ...groupedBy(
      failures.flatMap(({ fired }) => fired),
      (id) => id,
    ),
  ].map(([id, { length: runs }]) => {
    const effects = effectsBeside(needs, id, faults);
    const needed = effects.filter((effect) => needs.includes(effect)).length;
    return { id, runs, needed, others: effects.length - needed };
  });
  return figures
    .filter(({ needed }) => needed > 0)
    .sort((a, b) => b.needed - a.needed || a.others - b.others || b.runs - a.runs)
    .map(({ id }) => id);
}

export type FailureCommands = Pick<FailureRuns, 'reproduce' | 'reproduceWithHash'>;

function runsOf(failures: readonly Failure[], example: Failure, reproduce: (failure: Failure) => FailureCommands): FailureRuns {
  const { message, seed, events, traceHash } = example;
  const first = failures.toSorted((a, b) => a.position - b.position).slice(0, SEEDS_NAMED_MAX);
  return {
    ...(message === undefined ? {} : { message }),
    scenario: example.scenario,
    scenarios: Object.fromEntries([...groupedBy(failures, ({ scenario }) => scenario)].map(([id, { length }]) => [id, length])),
    count: failures.length,
    seeds: first.flatMap((failure) => (failure.case === undefined ? [failure.seed] : [])),
    smallest: { seed, events, traceHash },
    ...reproduce(example),
  };
}
