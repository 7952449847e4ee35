/** `process.report`, as far as packages read it to choose the binary of an addon. The rest of a report would describe the real machine. */
import { loading } from '../../sim/guard/gate.js';

interface Report {
  readonly header: { readonly glibcVersionRuntime?: string | undefined };
  readonly sharedObjects: readonly string[];
}

let report: Report | undefined;

function libraryReport(): Report {
  report ??= loading(() => {
    const real = process.report as NodeJS.ProcessReport & { excludeNetwork?: boolean };
    const { excludeNetwork = false } = real;
    // It would look up the name of each socket.
    real.excludeNetwork = true;
    const { header, sharedObjects } = real.getReport() as unknown as Report;
    real.excludeNetwork = excludeNetwork;
    return {
      header: { glibcVersionRuntime: header.glibcVersionRuntime },
      sharedObjects: sharedObjects.filter((one) => one.includes('musl')),
    };
  });
  return structuredClone(report);
}

export const ownReport = (): object => ({ excludeNetwork: false, getReport: libraryReport });
