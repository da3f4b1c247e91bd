import type { MigrationDestination } from "../../api/wire/externalServer";

export const isMigratedDatabase = (
  database: string,
  { databases }: Pick<MigrationDestination, "databases">,
): boolean => databases?.includes(database) ?? true;
