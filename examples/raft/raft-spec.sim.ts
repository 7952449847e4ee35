import { raftServers } from './raft.sim.js';

// The servers emit their steps in the plain form, so the spec needs no mapping.
export default raftServers('raft servers follow their spec', [{ module: './RaftLog.tla' }]);
