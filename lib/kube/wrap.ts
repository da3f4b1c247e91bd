import type { KubeClient } from "./port";
/** Wrappers that override some methods and delegate all others, including any that are added later. */

export function overrideMethods<T extends object>(port: T, overrides: Partial<T>): T {
  return new Proxy(port, {
    get(target, name) {
      const override: unknown = Reflect.get(overrides, name);
      if (override !== undefined) return override;
      const value: unknown = Reflect.get(target, name);
      return typeof value === "function" ? (value.bind(target) as unknown) : value;
    },
  });
}

export const overrideKubeMethods = <K extends Partial<KubeClient>>(
  kube: K,
  overrides: Partial<KubeClient>,
): K => overrideMethods(kube, overrides as Partial<K>);
