import { Worker } from 'node:worker_threads';

/** Runs a module or a script in a new thread until it posts its first message. The memory of the thread is freed then. */
export async function resultOfThread<Result>(code: URL | string, workerData: unknown): Promise<Result> {
  const thread = new Worker(code, { eval: typeof code === 'string', workerData, execArgv: [] });
  try {
    return await new Promise<Result>((resolve, reject) => {
      thread.once('message', resolve).once('error', reject);
      thread.once('exit', (exitCode) => reject(new Error(`the setup of a server ended with code ${exitCode} and without a result`)));
    });
  } finally {
    await thread.terminate();
  }
}
