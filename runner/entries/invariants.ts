/** The entry `kelpie-dst/invariants`: the invariants of each spec, for the programs of users. */
export type { GroupEvent, InvariantGroup } from '../../invariants/groups/group.js';
export {
  actorLifecycle,
  actorState,
  agentService,
  checkpoint,
  clusterMembership,
  fdbTransaction,
  lease,
  migration,
  operations,
  registry,
  reminders,
  sandbox,
  singleActivation,
  wal,
} from '../../invariants/groups/groups.js';
