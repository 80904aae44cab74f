package moldau.flink;

import org.apache.flink.table.api.EnvironmentSettings;
import org.apache.flink.table.api.TableEnvironment;

/** Runs each argument as a statement of Flink SQL in streaming mode, and prints its rows as they change. */
public final class StreamSql {
    private StreamSql() {}

    public static void main(String[] statements) {
        TableEnvironment tables = TableEnvironment.create(EnvironmentSettings.inStreamingMode());
        tables.getConfig().set("parallelism.default", "1");
        for (String statement : statements) tables.executeSql(statement).collect().forEachRemaining(System.out::println);
    }
}
