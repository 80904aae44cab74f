package moldau.flink;

import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.TableEnvironment;

/** Runs each argument as a statement of Flink SQL in batch mode, one after the other. */
public final class RunSql {
    private RunSql() {}

    public static void main(String[] statements) throws Exception {
        TableEnvironment tables = TableEnvironment.create(EnvironmentSettings.inBatchMode());
        tables.getConfig().set("parallelism.default", "1");
        for (String statement : statements) tables.executeSql(statement).await();
        System.exit(0);
    }
}
