import type { Kube } from "./port";
/** Wrappers that override some methods and delegate all others, including any that are added later. */

export function withMethods<T extends object>(port: T, own: Partial<T>): T {
  return new Proxy(port, {
    get(target, name) {
      const mine: unknown = Reflect.get(own, name);
      if (mine !== undefined) return mine;
      const value: unknown = Reflect.get(target, name);
      return typeof value === "function" ? (value.bind(target) as unknown) : value;
    },
  });
}

export const wrapKube = <K extends Partial<Kube>>(kube: K, own: Partial<Kube>): K =>
  withMethods(kube, own as Partial<K>);
