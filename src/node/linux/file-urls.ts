/** File URLs of a simulated machine, which has POSIX paths whatever the real one has. */
import url from 'node:url';

export const fileURLToPath = (address: string | URL): string => url.fileURLToPath(address, { windows: false });

/** @param path an absolute one */
export const pathToFileURL = (path: string): URL => url.pathToFileURL(path, { windows: false });
