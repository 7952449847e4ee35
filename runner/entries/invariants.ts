/** The entry `kelpie-dst/invariants`: the invariants of each spec, for the programs of users. */
export type { GroupEvent, InvariantGroup } from '../../invariants/groups/group.js';
export * from '../../invariants/groups/groups.js';
