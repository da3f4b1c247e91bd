/** An IPC message from the fake kubelet to its parent. */
export type FakeKubeletMessage =
  | /** Requests to agents since the start. */
    { readonly what: "requests"; readonly count: number }
  | { readonly what: "pod"; readonly at: number; readonly key: string }
  | { readonly what: "intent"; readonly at: number; readonly key: string; readonly generation: number };
