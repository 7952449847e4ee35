import { jsonDocument } from '../../../reports/json-document.js';
import { formatOf } from '../../../reports/own-mark.js';
import type { RacesReport } from './races-report.js';

export const racesJson = (report: RacesReport): string => jsonDocument({ ...formatOf('races-report'), ...report });
