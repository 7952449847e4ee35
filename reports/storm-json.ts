/** Reports a storm as one JSON document. */
import { listedGroups } from './failure-groups.js';
import type { StormReporter } from './reporter.js';
import { jsonDocument } from './json-document.js';
import { formatOf } from './own-mark.js';

export const stormJson: StormReporter = {
  id: 'storm-json',
  report(storm) {
    const groups = listedGroups(storm).map(
      ({ scenario, scenarios, message, count, seeds, smallest, reproduce, reproduceWithHash, accepted, causes }) => ({
        scenario,
        scenarios,
        message,
        count,
        seeds,
        smallest,
        reproduce,
        reproduceWithHash,
        accepted,
        causes: causes.map(({ id, needs }) => ({ id, needs })),
      }),
    );
    return jsonDocument({ ...formatOf('storm-report'), ...storm, groups });
  },
};
