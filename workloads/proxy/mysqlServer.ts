export * from "../../lib/mysqlProtocol/mysql2Server";
