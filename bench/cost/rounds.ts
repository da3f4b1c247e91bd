/** Schedules the rounds of a throughput comparison and computes its ratios. */

export interface Sample {
  /** The name of the measured setup. */
  readonly who: string;
  readonly writers: number;
  readonly round: number;
  readonly perSecond: number;
  /** Commit latency in milliseconds. */
  readonly p50: number;
  readonly p99: number;
  /** Time from the end of the load until the CPU was idle. */
  readonly restMs: number;
}

/**
 * Orders one round: for each writer count, all setups run consecutively. Over as many rounds as there are
 * setups, each goes first once and, if their number is even, follows every other setup once (a Williams
 * design).
 */
export function order<Who>(
  contestants: readonly Who[],
  writers: readonly number[],
  round: number,
): [Who, number][] {
  const { length } = contestants;
  const turned = contestants.flatMap((_, place) => {
    const ahead = place % 2 === 1 ? (place + 1) / 2 : length - place / 2;
    return contestants[(round + ahead) % length] ?? [];
  });
  return writers.flatMap((count) => turned.map((who): [Who, number] => [who, count]));
}

/** Compares two setups within each round, so that background load affects both equally. */
export function ratios(samples: readonly Sample[], who: string, to: string, writers: number): number[] {
  const at = (name: string, round: number): number | undefined =>
    samples.find((one) => one.who === name && one.writers === writers && one.round === round)?.perSecond;
  const rounds = [...new Set(samples.map(({ round }) => round))];
  return rounds.flatMap((round) => {
    const [own, other] = [at(who, round), at(to, round)];
    return own === undefined || other === undefined ? [] : [Math.round((own / other) * 1000) / 1000];
  });
}
