/**
 * The commit proxy that some servers use hangs. Their commits wait there until it continues, and then take effect unless they conflict.
 * Reads, and commits of other servers, take another path. So a commit may take effect long after its sender has given up waiting. When the
 * fault targets a role, it ends shortly after another node has taken over the role.
 */
import { striking } from '../../src/core/fault.js';
import { nodesOrRole, type EpisodeRange, setting, parameters, servers } from '../parameters.js';
import { afterSuccession, roleHolder } from '../role-succession.js';

/** Long enough for another node to take over. In a longer episode all commits would be refused, as older than five seconds. */
const EPISODE: EpisodeRange = { shortestMicros: 3_000_000, longest: { numerator: 2, denominator: 3 }, atMost: () => 5_500_000 };
/** Leaves one server whose commits go through. */
const allButOne = ({ nodes }: { readonly nodes: readonly unknown[] }): number => Math.max(1, nodes.length - 1);

export const stuckCommits = striking({
  id: 'database/stuck-commits',
  summary: 'FoundationDB holds back the commits of some servers, but not their reads',
  needs: ['database'],
  effects: ['delay'],
  core: false,
  ...parameters({ nodes: servers(allButOne), aim: nodesOrRole, lateMicros: setting(1_000, 1_000_000) }, EPISODE),
  strike(world, { nodes, aim, lateMicros }) {
    // Not by `resolveTarget`: the fault must know which role it waits for. It hits the drawn nodes when no node has a role.
    const holder = aim === 'nodes' ? undefined : roleHolder(world, aim);
    const stuck = (holder === undefined ? nodes : [holder.node]).filter((node) => world.database.stallCommits(node, true));
    const release = (): void => {
      for (const node of stuck.splice(0)) world.database.stallCommits(node, false);
    };
    if (holder !== undefined) afterSuccession(world, holder, lateMicros, release);
    return release;
  },
});
