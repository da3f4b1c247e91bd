/** The part of a CustomResourceDefinition the generators read. */

export interface CrdSchema {
  readonly type?: string;
  readonly description?: string;
  readonly enum?: readonly unknown[];
  readonly default?: unknown;
  readonly format?: string;
  readonly minimum?: number;
  readonly maximum?: number;
  readonly maxLength?: number;
  readonly maxItems?: number;
  readonly maxProperties?: number;
  readonly required?: readonly string[];
  readonly properties?: Readonly<Record<string, CrdSchema>>;
  readonly additionalProperties?: CrdSchema;
  readonly items?: CrdSchema;
  readonly "x-kubernetes-int-or-string"?: boolean;
  readonly "x-kubernetes-preserve-unknown-fields"?: boolean;
  readonly "x-kubernetes-validations"?: readonly {
    readonly rule: string;
    readonly fieldPath?: string;
    readonly message?: string;
    readonly messageExpression?: string;
  }[];
}

export interface CrdManifest {
  readonly spec: {
    readonly group: string;
    readonly names: {
      readonly kind: string;
      readonly plural: string;
      readonly shortNames?: readonly string[];
    };
    readonly versions: readonly {
      readonly name: string;
      readonly additionalPrinterColumns?: readonly { readonly name: string; readonly priority?: number }[];
      readonly schema: { readonly openAPIV3Schema: CrdSchema };
    }[];
  };
}

/** The schema of the kind's only version. @throws Error when the CRD has none. */
export function getCrdSchema(crd: CrdManifest): CrdSchema {
  const version = crd.spec.versions[0];
  if (version === undefined) throw new Error(`the CRD of ${crd.spec.names.kind} has no version`);
  return version.schema.openAPIV3Schema;
}

/**
 * Computes the value that the API server fills in: the schema's default merged with those of its properties.
 * Returns undefined if there is no default.
 */
export function computeSchemaDefaults(schema: CrdSchema): unknown {
  if (schema.properties === undefined || schema.default === undefined) return schema.default;
  const nested = Object.entries(schema.properties)
    .map(([name, property]): [string, unknown] => [name, computeSchemaDefaults(property)])
    .filter(([, value]) => value !== undefined);
  return { ...Object.fromEntries(nested), ...(schema.default as object) };
}
