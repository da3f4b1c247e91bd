/** What is known of a change of the writer between two clusters. */
declare module "../run/observed" {
  interface Observed {
    /** Why the writes do not go over, though both specs ask for it, as a sentence. */
    readonly siteChange: string;
    /** Why this cluster cannot replicate from the other until a user intervenes, with the remedy. */
    readonly siteFault: string;
  }
}

export {};
