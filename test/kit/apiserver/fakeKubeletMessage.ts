/** An IPC message from the fake kubelet to its parent. */
export type FakeKubeletMessage =
  | /** Requests to agents since the start. */
    { readonly type: "requests"; readonly count: number }
  | { readonly type: "pod"; readonly atMs: number; readonly key: string }
  | { readonly type: "intent"; readonly atMs: number; readonly key: string; readonly generation: number };
