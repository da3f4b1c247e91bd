/**
 * A mutating webhook like that of a service mesh or an image mirror. It modifies every StatefulSet in a
 * namespace on every write.
 */
import { createServer } from "node:https";
import type { AddressInfo } from "node:net";
import type { KubeObject, StatefulSet } from "../../../lib/kube/objects";
import { createTestCa } from "../certificates";

export const MESH_WEBHOOK_NAME = "porpoise-test-mesh";

export interface MeshWebhookOptions {
  /** An address of this machine that the API server can reach. */
  readonly host: string;
  readonly namespace: string;
  readonly image: string;
}

export interface MeshWebhook {
  /** The webhook configuration, named MESH_WEBHOOK_NAME. The caller applies and deletes it. */
  readonly configuration: KubeObject;
  /** Names of the StatefulSets that were written, in order. */
  readonly writtenStatefulSets: readonly string[];
  close(): void;
}

interface AdmissionRequest {
  readonly uid: string;
  readonly object: StatefulSet;
}

export async function startMeshWebhook({ host, namespace, image }: MeshWebhookOptions): Promise<MeshWebhook> {
  const authority = await createTestCa("mesh");
  const keyPair = await authority.issue(["mesh"], [host]);
  const writtenStatefulSets: string[] = [];
  const server = createServer({ cert: keyPair.certificate, key: keyPair.key }, (request, response) => {
    const chunks: Buffer[] = [];
    request.on("data", (chunk: Buffer) => chunks.push(chunk));
    request.on("end", () => {
      const { request: admissionRequest } = JSON.parse(Buffer.concat(chunks).toString()) as {
        request: AdmissionRequest;
      };
      writtenStatefulSets.push(admissionRequest.object.metadata.name);
      response.setHeader("content-type", "application/json");
      response.end(JSON.stringify(buildAdmissionResponse(admissionRequest, image)));
    });
  });
  await new Promise<void>((done) => server.listen(0, host, done));
  const { port } = server.address() as AddressInfo;
  const caBundle = Buffer.from(authority.certificate).toString("base64");
  const configuration = {
    apiVersion: "admissionregistration.k8s.io/v1",
    kind: "MutatingWebhookConfiguration",
    metadata: { name: MESH_WEBHOOK_NAME },
    webhooks: [
      {
        name: "mesh.example.com",
        admissionReviewVersions: ["v1"],
        sideEffects: "None",
        failurePolicy: "Fail",
        timeoutSeconds: 5,
        clientConfig: { url: `https://${host}:${port}/`, caBundle },
        rules: [
          {
            apiGroups: ["apps"],
            apiVersions: ["v1"],
            resources: ["statefulsets"],
            operations: ["CREATE", "UPDATE"],
          },
        ],
        namespaceSelector: { matchLabels: { "kubernetes.io/metadata.name": namespace } },
      },
    ],
  };
  const close = (): void => {
    server.close();
    server.closeAllConnections();
  };
  return { configuration, writtenStatefulSets, close };
}

/** Adds a container and a label, and changes the image pull policy, a field that Porpoise itself applies. */
function buildAdmissionResponse({ uid, object }: AdmissionRequest, image: string): object {
  const { containers = [] } = object.spec?.template.spec ?? {};
  const at = "/spec/template";
  const mesh = { name: "mesh", image, command: ["sleep", "infinity"], imagePullPolicy: "IfNotPresent" };
  const patch = [
    { op: "add", path: `${at}/metadata/labels/mesh`, value: "injected" },
    { op: "replace", path: `${at}/spec/containers/0/imagePullPolicy`, value: "Never" },
    ...(containers.some(({ name }) => name === "mesh")
      ? []
      : [{ op: "add", path: `${at}/spec/containers/-`, value: mesh }]),
  ];
  const encoded = Buffer.from(JSON.stringify(patch)).toString("base64");
  const response = { uid, allowed: true, patchType: "JSONPatch", patch: encoded };
  return { apiVersion: "admission.k8s.io/v1", kind: "AdmissionReview", response };
}
