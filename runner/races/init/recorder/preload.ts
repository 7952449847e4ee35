/** `init --races --record` loads this into every Node process of the tests. It uses only Node's own modules, which no test runner sandboxes. */
import { DIRECTORY_VARIABLE } from '../journal.js';
import { watchConnections } from './connections.js';
import { Recorder } from './recorder.js';
import { watchRequests } from './requests.js';

const directory = process.env[DIRECTORY_VARIABLE];
if (directory !== undefined) {
  const recorder = new Recorder(directory);
  watchConnections(recorder);
  watchRequests(recorder);
}
