/** Packages that only shared storms or real nodes need. `npm install --omit=optional` does not install them. */
import { UsageError } from './usage-error.js';

export const missingPackageText = (purpose: string, name: string): string =>
  `${purpose} needs the package '${name}', which is not installed; run 'npm install' without --omit=optional`;

export const PLUG_AND_PLAY_TEXT =
  "Yarn Plug'n'Play is not supported; put 'nodeLinker: node-modules' into .yarnrc.yml, and run 'yarn install'";

/** Loads a module that imports such packages. Throws UsageError, which says what to install, if one is missing. */
export async function withOptionalPackages<T>(purpose: string, load: () => Promise<T>): Promise<T> {
  try {
    return await load();
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    const [, name] = code === 'ERR_MODULE_NOT_FOUND' ? (/Cannot find package '([^']+)'/.exec(message) ?? []) : [];
    if (name === undefined) throw error;
    throw new UsageError(missingPackageText(purpose, name));
  }
}
