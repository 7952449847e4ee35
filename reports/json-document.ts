/** The text of a JSON document that `--json` prints or a storm saves. */
import { maskedData } from './credentials.js';

export const jsonDocument = (document: unknown): string => `${JSON.stringify(maskedData(document), undefined, 2)}\n`;
