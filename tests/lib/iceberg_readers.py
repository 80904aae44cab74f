"""Reads Iceberg tables with pyiceberg, DuckDB and Spark, which run in processes and environments of their own.

All three return rows alike: dicts of Python's values, with dicts for structures and maps, and UTC for times with a
zone. A missing package raises apache_kafka.Unavailable at an engine's first use.
"""

import dataclasses
import json
import pathlib
import pickle
import shutil

import apache_kafka
import client_packages
import containers
import processes

ENGINES = ("pyiceberg", "duckdb", "spark")
TIMEOUT_S = 600
# Amazon's libraries would otherwise ask the instance metadata service.
NO_AMAZON = {"AWS_EC2_METADATA_DISABLED": "true", "AWS_REGION": "us-east-1"}


@dataclasses.dataclass
class Table:
    """A table of the REST catalog at `uri`, or one in `directory`, the value of moldau.tables.directory."""

    name: str
    namespace: str = "moldau"
    uri: str | None = None
    directory: pathlib.Path | str | None = None
    storage: dict = dataclasses.field(default_factory=dict)  # Iceberg's s3.* properties


class Engines:
    """Starts each engine at its first use, with logs in `directory`. Spark is slow to start, so share one object."""

    def __init__(self, directory):
        self._directory, self._servers = pathlib.Path(directory), {}

    def __enter__(self):
        return self

    def __exit__(self, *_):
        # Spark's JVM ends with its Python.
        for server in self._servers.values():
            server.kill()

    def rows(self, engine, table, where=None, columns=None):
        """Returns the rows in any order. `where` is a condition in the SQL that all engines understand."""
        if engine == "pyiceberg":
            return self._ask_readers("pyiceberg_rows", table=table, where=where, columns=columns)
        quote = "`" if engine == "spark" else '"'
        selection = ", ".join(f"{quote}{name}{quote}" for name in columns) if columns else "*"
        return self.query(engine, table, f"SELECT {selection} FROM t WHERE {where or 'true'}")

    def query(self, engine, table, sql):
        """Returns the result of `sql`, in which the table is `t`. For pyiceberg, DuckDB runs it over pyiceberg's scan.

        Spark's may also name {table}, {catalog} and, for procedures, {name}. It may change the table.
        """
        if engine != "spark":
            return self._ask_readers(f"{engine}_query", table=table, sql=sql)
        result = self._directory / "spark-result"
        shutil.rmtree(result, ignore_errors=True)
        self._ask("spark", {"table": table, "sql": sql, "result": result})
        return self._ask_readers("parquet_rows", folder=result) if result.exists() else []

    def run_pyiceberg(self, table, code):
        """Runs Python code with the variables `table`, as pyiceberg has loaded it, and `result`, which is returned."""
        return self._ask_readers("pyiceberg_code", table=table, code=code)

    def _ask_readers(self, function, **arguments):
        result = self._directory / "readers-result"
        self._ask("readers", {"function": function, "arguments": arguments, "result": result})
        return pickle.loads(result.read_bytes())

    def _ask(self, name, request):
        # DuckDB may have aborted its process.
        if name not in self._servers or self._servers[name].process.poll() is not None:
            command, environment = self._spark() if name == "spark" else self._readers()
            log = self._directory / f"{name}.log"
            self._servers[name] = processes.Server(name, command, log, NO_AMAZON | environment, has_input=True)
        line = json.dumps(request, default=lambda value: vars(value) if isinstance(value, Table) else str(value))
        response = self._servers[name].ask(line, ("done", "failed"), TIMEOUT_S)
        if response != "done":
            raise RuntimeError(f"{response}; see {self._servers[name].log_path}")

    @staticmethod
    def _readers():
        program = client_packages.CLIENTS / "table-readers/iceberg_engines.py"
        return [client_packages.python("table-readers"), program], {}

    def _spark(self):
        python = client_packages.python("table-spark")
        jars = apache_kafka.jars(apache_kafka.INTEROP / "iceberg/spark/pom.xml")
        environment = {
            # Iceberg supports only Spark 4.1, which does not run on Java 25.
            "JAVA_HOME": str(containers.conda_programs("openjdk=21").parent / "lib/jvm"),
            "PYSPARK_SUBMIT_ARGS": f"--driver-class-path '{jars}/*' pyspark-shell",
            "PYSPARK_PYTHON": python,
            "SPARK_LOCAL_IP": "127.0.0.1",
            "SPARK_SUBMIT_OPTS": "-XX:TieredStopAtLevel=1 -XX:+UseSerialGC -XX:ReservedCodeCacheSize=128m",
        }
        return [python, client_packages.CLIENTS / "table-spark/iceberg_spark.py", self._directory], environment
