import { raftServers } from './raft.sim.js';

// The servers emit their steps in the plain form, so the spec needs no mapping. Its states are infinitely many, so it needs TLC.
export default raftServers('raft servers follow their spec', [{ module: './RaftLog.tla' }]);
