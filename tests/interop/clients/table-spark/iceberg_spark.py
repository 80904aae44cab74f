"""Spark with Iceberg for tests/lib/iceberg_readers.py. Each line of input has a table and a statement.

A result with columns is written as Parquet. Then "done" or "failed" is printed. Argument: a folder for scratch files.
"""

import json
import re
import sys
import traceback

from pyspark.sql import SparkSession

SETTINGS = {
    "spark.master": "local[1]",
    "spark.local.dir": f"{sys.argv[1]}/spark-scratch",
    "spark.log.level": "ERROR",
    "spark.sql.extensions": "org.apache.iceberg.spark.extensions.IcebergSparkSessionExtensions",
    "spark.sql.parquet.outputTimestampType": "TIMESTAMP_MICROS",
    "spark.sql.session.timeZone": "UTC",
    "spark.sql.shuffle.partitions": 1,
    "spark.sql.warehouse.dir": f"{sys.argv[1]}/spark-warehouse",
    "spark.ui.enabled": "false",
    "spark.ui.showConsoleProgress": "false",
}
catalogs = []


def catalog_of(spark, table):
    """Returns the name of the table's catalog, and registers it at its first use."""
    options = {"type": "hadoop", "warehouse": table["directory"]}
    if table["uri"]:
        options = {"type": "rest", "uri": table["uri"], "rest-metrics-reporting-enabled": "false", **table["storage"]}
    if table["storage"]:
        options |= {"io-impl": "org.apache.iceberg.aws.s3.S3FileIO", "client.region": options["s3.region"]}
    if options not in catalogs:
        prefix = f"spark.sql.catalog.lake{len(catalogs)}"
        catalogs.append(options)
        spark.conf.set(prefix, "org.apache.iceberg.spark.SparkCatalog")
        for name, value in {**options, "cache-enabled": "false"}.items():
            spark.conf.set(f"{prefix}.{name}", value)
    return f"lake{catalogs.index(options)}"


def serve(spark, table, sql, result):
    catalog = catalog_of(spark, table)
    levels = table["namespace"].split(".") if table["uri"] else [table["namespace"]]
    name = ".".join(f"`{part}`" for part in (*levels, table["name"]))
    if re.search(r"\bt\b", sql):
        spark.table(f"{catalog}.{name}").createOrReplaceTempView("t")
    for word, text in {"{table}": f"{catalog}.{name}", "{catalog}": catalog, "{name}": name}.items():
        sql = sql.replace(word, text)
    frame = spark.sql(sql)
    if frame.columns:
        frame.write.parquet(result)


if __name__ == "__main__":
    session = SparkSession.builder.config(map=SETTINGS).getOrCreate()
    for line in sys.stdin:
        try:
            serve(session, **json.loads(line))
            print("done", flush=True)
        except Exception as error:
            traceback.print_exc()
            print(f"failed: {str(error)[:1000]!r}", flush=True)
