import { simulation } from 'kelpie-dst';
import { queue, submit, WORK_MS_MAX, worker } from './job-queue.js';

const JOBS = [1, 2, 3, 4, 5];
/** No pauses and no late timers: a worker that is held up goes on after its lease, which no queue can prevent. */
const FAULTS = [
  'crash/kill',
  'crash/kill-loop',
  'disk/lost-unsynced',
  'disk/write-fail',
  'network/duplicate',
  'network/loss',
  'network/partition',
];

// The queue crashes on purpose if it cannot write its journal.
const options = { failsOnCrash: false, faults: FAULTS } as const;

export default simulation('every job is done, by one worker at a time', options, async (sim) => {
  const done = new Set<number>();
  /** The job that each worker is doing. */
  const doing = new Map<string, number>();

  let knows: (job: number) => boolean = () => true;
  sim.host('queue', async (host) => void (knows = await queue(host)), { restart: 'on-failure' });
  const workers = ['ann', 'ben'].map((name) =>
    sim.host(name, (host) => {
      doing.delete(name);
      return worker(host, async (job) => {
        doing.set(name, job);
        await host.sleep(host.random.int(WORK_MS_MAX));
        doing.delete(name);
        done.add(job);
      });
    }),
  );
  sim.always('two workers never do the same job', () => {
    const [first, second] = workers.map(({ name, isUp }) => (isUp ? doing.get(name) : undefined));
    return first === undefined || first !== second || `ann and ben both do job ${first}`;
  });

  const acknowledged: number[] = [];
  sim.always('no acknowledged job is lost', () => {
    const lost = acknowledged.find((job) => !knows(job));
    return lost === undefined || `job ${lost} was acknowledged, and since its restart the queue does not know it`;
  });

  await sim.host('client', async (host) => {
    for (const job of JOBS) {
      await submit(host, job);
      acknowledged.push(job);
    }
  }).finished;
  await sim.eventually('every job is done', () => done.size === JOBS.length, { withinMs: 5_000 });
});
