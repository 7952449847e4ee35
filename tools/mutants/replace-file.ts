import { writeFileSync } from 'node:fs';
import writeFileAtomic from 'write-file-atomic';

/** Replaces the file or throws. write-file-atomic does not notice a short write, so it only provides the temporary file. */
export const replaceFile = (path: string, text: string): void =>
  writeFileAtomic.sync(path, '', { tmpfileCreated: (temporary) => writeFileSync(temporary, text, { flag: 'r+' }) });
