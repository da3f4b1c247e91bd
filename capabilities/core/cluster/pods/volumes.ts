/** Builds pod volumes together with their mounts. */
import type { V1EmptyDirVolumeSource, V1Volume, V1VolumeMount } from "@kubernetes/client-node";
import { POD_PATHS } from "../../../../api/wire/paths";
import { SECRET_FILE_MODE } from "./security";
import { ANNOTATION } from "../../../../api/kinds/labels";

export interface PodVolumes {
  readonly volumes: readonly V1Volume[];
  readonly mounts: readonly V1VolumeMount[];
}

export const mountReadOnly = (volume: V1Volume, mountPath: string): PodVolumes => ({
  volumes: [volume],
  mounts: [{ name: volume.name, mountPath, readOnly: true }],
});

export const mountWritable = (volume: V1Volume, mountPath: string): PodVolumes => ({
  volumes: [volume],
  mounts: [{ name: volume.name, mountPath }],
});

/** Exposes all of the Secret's keys unless `keys` is given. */
export function buildSecretVolume(name: string, secretName: string, keys?: readonly string[]): V1Volume {
  const items = keys && { items: keys.map((key) => ({ key, path: key })) };
  return { name, secret: { secretName, defaultMode: SECRET_FILE_MODE, ...items } };
}

/** Exposes a pod annotation as a file in a downward API volume. */
export const buildAnnotationVolumeItem = (path: string, annotation: string) => ({
  path,
  fieldRef: { apiVersion: "v1", fieldPath: `metadata.annotations['${annotation}']` },
});

/** Exposes the pod's `ANNOTATION.job` as the file config.json in `directory`. */
export function mountJobConfig(directory: string): PodVolumes {
  const items = [buildAnnotationVolumeItem("config.json", ANNOTATION.job)];
  return mountReadOnly({ name: "config", downwardAPI: { items } }, directory);
}

export interface DataVolumeMount {
  readonly name: string;
  readonly path: string;
  /** Absent if the volume comes from the StatefulSet's claim template. */
  readonly volume?: V1Volume;
}

/** Returns the volumes for mysqld's data, socket and temporary files. */
export function buildMysqldVolumes(
  { name, path, volume }: DataVolumeMount,
  temporary: V1EmptyDirVolumeSource = {},
): PodVolumes {
  return {
    mounts: [
      { name, mountPath: path },
      { name: "run", mountPath: POD_PATHS.run },
      { name: "tmp", mountPath: POD_PATHS.tmp },
    ],
    volumes: [
      { name: "run", emptyDir: {} },
      { name: "tmp", emptyDir: temporary },
      ...(volume ? [volume] : []),
    ],
  };
}
