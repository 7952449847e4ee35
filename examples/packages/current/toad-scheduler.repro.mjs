/**
 * toad-scheduler 4.2.0: a task runs twice at once.
 *
 * The documentation says that `preventOverrun` "prevents a second instance of the task from being fired up while the first one is still
 * executing". A job with `runImmediately` that is restarted while its task runs starts the task again.
 *
 * It prints:
 *   running: 1
 *   running: 2
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { AsyncTask, SimpleIntervalJob } from 'toad-scheduler';

let running = 0;
const task = new AsyncTask('task', async () => {
  console.log(`running: ${++running}`);
  await sleep(500);
  running--;
});
const job = new SimpleIntervalJob({ seconds: 10, runImmediately: true }, task, { preventOverrun: true });
job.start();
job.start(); // documented as a restart
job.stop();
