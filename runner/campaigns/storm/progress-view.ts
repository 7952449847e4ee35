/** Shows the progress of a storm on stderr: a bar on a terminal, otherwise a line from time to time. */
import cliProgress from 'cli-progress';
import { grouped } from '../../../reports/text.js';
import { LINE_EVERY_MS, showsProgress, SILENCE_MS_MAX } from '../../output/progress-lines.js';
import { ownStream } from '../../output/program-output.js';

export interface ProgressView {
  /** @param total if it has grown */
  update(runs: number, failed: number, total?: number): void;
  end(): void;
}

export function progressView(total: number, done: number, stream: NodeJS.WriteStream, quiet: boolean, unit = 'runs'): ProgressView {
  if (stream.isTTY) return bar(total, done, ownStream(stream), unit);
  return quiet || !showsProgress() ? { update: () => {}, end: () => {} } : lines(total, done, stream, unit);
}

function bar(total: number, done: number, stream: NodeJS.WriteStream, unit: string): ProgressView {
  const format = `{bar} {value}/{total} ${unit}  {rate}/s  {failed} failed  {eta_formatted} left`;
  const view = new cliProgress.SingleBar({ format, stream, clearOnComplete: true, hideCursor: true }, cliProgress.Presets.shades_classic);
  const rate = rateSince(done);
  view.start(total, done, { failed: 0, rate: '0.0' });
  return {
    update(runs, failed, now = total) {
      view.setTotal(now);
      view.update(runs, { failed, rate: rate(runs) });
    },
    end: () => view.stop(),
  };
}

function lines(total: number, done: number, stream: NodeJS.WriteStream, unit: string): ProgressView {
  const rate = rateSince(done);
  let nextMs = performance.now() + SILENCE_MS_MAX;
  return {
    update(runs, failed, now = total) {
      if (performance.now() < nextMs) return;
      nextMs = performance.now() + LINE_EVERY_MS;
      stream.write(`${grouped(runs)} of ${grouped(now)} ${unit}, ${rate(runs)} per second, ${grouped(failed)} failed\n`);
    },
    end: () => {},
  };
}

function rateSince(done: number): (runs: number) => string {
  const begunMs = performance.now();
  return (runs) => ((runs - done) / Math.max(0.001, (performance.now() - begunMs) / 1_000)).toFixed(1);
}
