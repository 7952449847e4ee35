/**
 * `npm run reference`: writes the generated pages of `docs/reference/`, and the type of fault ids. Needed after a change of an export, its TSDoc, a flag, a setting or
 * a part of a catalogue.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { referencePages } from './reference/pages.js';
import { FAULT_IDS_PATH, faultIdsSource } from './reference/fault-ids.js';

const root = join(import.meta.dirname, '..', '..');
const directory = join(root, 'docs', 'reference');
writeFileSync(join(root, FAULT_IDS_PATH), faultIdsSource());
mkdirSync(directory, { recursive: true });
for (const [name, text] of referencePages(root)) writeFileSync(join(directory, name), text);
