/** Measures PostgreSQL in a process of its own, in which nothing is compiled yet, and prints `PostgresCosts`. With an argument it only starts it. */
import { buildIn, installedDirectory } from '../src/servers/postgres/binary/builds.js';
import { DirectSession } from '../src/servers/postgres/direct-session.js';
import { PreparedCluster } from '../src/servers/postgres/setup/prepared-clusters.js';
import { scriptSetup } from '../src/servers/postgres/setup/scripts.js';
import { median, processorMs } from './bench.js';
import type { PostgresCosts } from './postgres.js';

const ROUNDS = 20;
const STATEMENTS = 200;
const setup = scriptSetup([{ name: 'the schema', sql: 'create table t (k int primary key, v int); insert into t values (1, 0), (2, 0)' }]);

const build = buildIn(installedDirectory());
const prepared = await PreparedCluster.start(build);
await prepared.reset(setup);
const { user, system } = process.cpuUsage();
if (process.argv.length > 2) process.exit();

const [resets, statements]: [number[], number[]] = [[], []];
for (let round = 0; round < ROUNDS; round++) {
  const [reader, writer] = [new DirectSession(prepared.cluster, 'postgres'), new DirectSession(prepared.cluster, 'postgres')];
  const alternate = async (): Promise<void> => {
    for (let nth = 0; nth < STATEMENTS / 2; nth++) {
      reader.run('select v from t where k = $1', [1]);
      writer.run('update t set v = v + 1 where k = $1', [2]);
    }
  };
  statements.push((await processorMs(alternate)) / STATEMENTS);
  resets.push(await processorMs(() => prepared.reset(setup)));
}
const costs: PostgresCosts = {
  startMs: (user + system) / 1_000,
  resetMicros: median(resets) * 1_000,
  statementMicros: median(statements) * 1_000,
  megabytes: process.resourceUsage().maxRSS / 1_024,
};
console.log(JSON.stringify(costs));
