/**
 * Pauses processes for faults. One thread cannot stop in the middle of a callback, so a pause that begins there is time that the process
 * spends computing. Only a read of a clock can tell the difference.
 */
import type { Micros } from '../../core/ports.js';
import type { Kernel } from '../kernel/kernel.js';
import type { Process } from '../kernel/process.js';

export function pause(kernel: Kernel, process: Process): void {
  kernel.emit(process, { type: 'pause' });
  kernel.pause(process);
}

/** Waits half of the pause for a callback that reads a clock twice. Without one, the rest is an ordinary pause. */
export function pauseBetweenReads(kernel: Kernel, process: Process, micros: Micros): void {
  const untilMicros = kernel.now() + micros;
  const random = kernel.random(`pause/${process.node}/${kernel.now()}`);
  let readInStep: number | undefined;
  const beforeRead = (): void => {
    const isRepeated = readInStep === process.steps;
    readInStep = process.steps;
    if (!isRepeated || kernel.current !== process || random.chance(1, 2)) return;
    process.beforeClockRead = undefined;
    kernel.emit(process, { type: 'pause' });
    process.loop?.compute(untilMicros - kernel.now() - kernel.lead());
  };
  process.isPausing = true;
  process.beforeClockRead = beforeRead;
  kernel.after(Math.floor(micros / 2), undefined, 'pause', () => {
    if (process.beforeClockRead !== beforeRead) return;
    process.beforeClockRead = undefined;
    pause(kernel, process);
  });
}

/** Returns false if the process was not paused. */
export function endPause(kernel: Kernel, process: Process): boolean {
  const hasBegun = process.paused || (process.isPausing && process.beforeClockRead === undefined);
  process.isPausing = false;
  process.beforeClockRead = undefined;
  if (!hasBegun) return false;
  kernel.resume(process);
  kernel.emit(process, { type: 'resume' });
  return true;
}
