/** Images of MySQL that clusters take from a catalog, or with a release of Porpoise. */
import { DEGRADED_MS } from "../run/pace";
import type { Reconciler } from "../run/reconciler";
import { bad, stuck } from "../run/status/facts";
import { reconcileCatalog } from "./reconcile";

/** Comes first: it says what pods run on. */
export const imageCatalogReconciler: Reconciler = {
  name: "catalog",
  rights: [
    {
      apiVersion: "v1",
      kinds: ["ConfigMap"],
      verbs: ["get"],
      why: "reads the image catalogs that clusters name",
    },
  ],
  podsDependOnIt: true,
  reconcile: reconcileCatalog,
  conditions({ observed }) {
    const { next, fault } = observed.catalog ?? {};
    const text = next && `MySQL's image ${next.image} waits for ${next.waitsFor}.`;
    return [
      ...(fault === undefined ? [] : [stuck("ImagePull", fault)]),
      ...(text ? [bad("ConfigApplied", next.isWindow ? "WindowPending" : "RestartPending", text)] : []),
    ];
  },
  // The note that it has taken one is a change of its object; the others hear of it here.
  comeAgainMs: (_, { catalog: found, prerequisitesUnknown }) =>
    prerequisitesUnknown && !found?.fault ? DEGRADED_MS : undefined,
};
