/**
 * A former holder may continue for a while, but its writes must not take effect. Commits and grants carry their database version. So the
 * checker knows their true order, although events may be late.
 */
import type { TraceEvent } from '../../../src/core/trace.js';
import { bodyOf, type EventBody } from '../../../src/kelpie/events/kelpie-events.js';
import { type ViolationDetails, violationAt, type Checker, type Invariant } from '../../../src/core/invariant.js';

interface Step {
  readonly token: number;
  readonly version: number;
  readonly node: string;
  /** Index of its event. */
  readonly event: number;
}

class NoZombieWriteChecker implements Checker {
  comparisons = 0;
  readonly #grants = new Map<string, Step[]>();
  /** The latest commit of each actor under each token. */
  readonly #commits = new Map<string, Map<number, Step>>();

  observe(event: TraceEvent): ViolationDetails | undefined {
    const body = bodyOf(event);
    // Version -1 means that the response was lost: the commit is applied, but its version is unknown.
    if ((body.type !== 'claim.commit' && body.type !== 'commit.done') || body.version < 0) return undefined;
    const { actor, token, version } = body;
    const step: Step = { token, version, node: event.node, event: event.index };
    if (body.type === 'claim.commit') {
      this.#grants.set(actor, [...(this.#grants.get(actor) ?? []), step]);
      if (this.#commits.has(actor)) this.comparisons++;
      const late = [...(this.#commits.get(actor)?.values() ?? [])].find((commit) => commit.token < token && commit.version > version);
      return late === undefined ? undefined : this.#zombie(event, actor, late, step);
    }
    const commits = this.#commits.get(actor) ?? new Map<number, Step>();
    this.#commits.set(actor, commits);
    if ((commits.get(token)?.version ?? -1) < version) commits.set(token, step);
    if ((this.#grants.get(actor)?.length ?? 0) > 1) this.comparisons++;
    const newer = this.#grants.get(actor)?.find((grant) => grant.token > token && grant.version < version);
    return newer === undefined ? undefined : this.#zombie(event, actor, step, newer);
  }

  #zombie(event: TraceEvent, actor: string, commit: Step, grant: Step): ViolationDetails {
    return violationAt(
      event,
      `no commit under an older token takes effect after ${grant.node} was granted ${actor} (token ${grant.token}, version ${grant.version})`,
      `a commit of ${commit.node} under token ${commit.token} took effect at version ${commit.version}`,
      [commit.node, grant.node],
      [commit.event, grant.event],
    );
  }
}

export const noZombieWrite: Invariant<EventBody> = {
  id: 'no-zombie-write',
  statement: 'A node that has lost an actor cannot write it any more: no commit under an older token takes effect after a newer grant.',
  kind: 'always',
  spec: 'KelpieSingleActivation!NoZombieWrite',
  eventTypes: ['claim.commit', 'commit.done'],
  start: () => new NoZombieWriteChecker(),
};
