/** Global setup: installs mysqld and its dependencies before the first test file runs. */
export { installMysqlPackage as setup } from "../kit/process/mysqlPackage";
