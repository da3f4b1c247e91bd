/**
 * The first part of `make test-sweep`: with every option that admission accepts set far from its default, a member
 * must start, become primary and accept a write. The command in a test's title reproduces it and finds the
 * responsible option. SEED= changes the grouping, which is otherwise fixed so that a new failure points to a
 * code change.
 */
import { expect, test } from "vitest";
import { runOptionTrial } from "../../faults/options/trial";
import { groupOptionSettings, isChangeableAfterCreation } from "../../faults/options/values";
import { sampleVariants } from "../../kit/variants";

const SEED = Number(process.env["SEED"] || 20_808);
const SIZE = 250;
const groups = groupOptionSettings(SEED, { size: SIZE, isWanted: isChangeableAfterCreation }).map(
  (settings, at) => ({ settings, at }),
);

test.each(sampleVariants(groups, groups.length))(
  `mysqld works with non-default option group $at (make test-sweep SEED=${SEED} GROUP=${SIZE} SWEEP_MODE=start)`,
  async ({ settings }) => {
    expect(settings.length).toBeGreaterThan(SIZE / 2);
    const { clusterFailure, clientFailure } = await runOptionTrial("start", settings);
    expect({ clusterFailure, clientFailure }).toEqual({
      clusterFailure: undefined,
      clientFailure: undefined,
    });
  },
);
