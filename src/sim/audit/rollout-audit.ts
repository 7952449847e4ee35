/** An upgrade is tested only if its hosts have come up, and have worked on both sides of it. */
import type { NodeId } from '../../core/ports.js';
import type { Asked } from '../../core/run.js';
import type { Machine } from '../hosts/machine.js';
import type { Ledger } from './ledger.js';

const NO_WORK =
  "In no run did the hosts with 'previous' handle or send requests both before and after their rollout, so the upgrade is not tested. Send requests, await sim.rollOut(), and send more.";

export class RolloutAudit {
  readonly #ledger: Ledger;
  /** At the first change of a version. */
  #workBefore: number | undefined;
  #hasServer = false;
  /** Of the hosts of the latest wave, at their restart. */
  readonly #failures = new Map<Machine, number>();

  constructor(ledger: Ledger) {
    this.#ledger = ledger;
  }

  /** Call it before a wave stops. */
  stops(machine: Machine): void {
    this.#hasServer ||= machine.isListening() || this.#ledger.of(machine.node).handlesRequests;
  }

  /** @param all the hosts with a previous version */
  restarts(wave: Iterable<Machine>, all: Iterable<Machine>): void {
    this.#workBefore ??= this.#workOf(all);
    this.#failures.clear();
    for (const machine of wave) this.#failures.set(machine, this.#ledger.of(machine.node).failures);
  }

  /** Why the latest wave has failed, if one of its hosts has failed since its restart and is not up. */
  failure(isUp: (machine: Machine) => boolean): string | undefined {
    for (const [machine, before] of this.#failures) {
      const { failures, lastFailure, hasExcuse } = this.#ledger.of(machine.node);
      if (failures > before && !hasExcuse && !machine.isHalted && !isUp(machine))
        return `the rollout failed: the ${machine.release.name} version of '${machine.node}' did not come up, and last ended with ${lastFailure}`;
    }
    return undefined;
  }

  asked(all: readonly Machine[]): readonly Asked[] {
    const upgrades = all.map(({ node, releases }) =>
      askedUpgrade(
        node,
        releases.map(({ name }) => name),
      ),
    );
    const before = this.#workBefore;
    const total = this.#workOf(all);
    if (before === undefined) return upgrades;
    // What a program does with its disk alone is not counted.
    const isBusy = (before > 0 && total > before) || (total === 0 && !this.#hasServer);
    return [...upgrades, { id: 'upgrade-with-work', ...(!isBusy && { missing: NO_WORK }) }];
  }

  #workOf(machines: Iterable<Machine>): number {
    return [...machines].reduce((sum, { node }) => {
      const { received, sentRequests } = this.#ledger.of(node);
      return sum + received.request.served + received.connection.served + sentRequests;
    }, 0);
  }
}

function askedUpgrade(node: NodeId, versions: readonly (string | undefined)[]): Asked {
  const missing = `The host '${node}' ran both of its versions in no run. A rollout does not restart a host that has ended or is stopped: call its restart() after sim.rollOut().`;
  return { id: `upgrade/${node}`, ...(!(versions.includes('previous') && versions.includes('current')) && { missing }) };
}
