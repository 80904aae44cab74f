import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import org.apache.iceberg.Files;
import org.apache.iceberg.io.FileIO;
import org.apache.iceberg.io.InputFile;
import org.apache.iceberg.io.OutputFile;
import org.apache.iceberg.jdbc.JdbcCatalog;
import org.apache.iceberg.rest.RESTCatalogAdapter;
import org.apache.iceberg.rest.RESTCatalogServlet;
import org.eclipse.jetty.ee10.servlet.ServletContextHandler;
import org.eclipse.jetty.ee10.servlet.ServletHolder;
import org.eclipse.jetty.http.UriCompliance;
import org.eclipse.jetty.server.HttpConnectionFactory;
import org.eclipse.jetty.server.Server;

/** Serves Iceberg's reference catalog on the loopback address. Arguments: the port, then properties as NAME=VALUE. */
public final class ReferenceCatalog {
    /** Spares the jars of Hadoop. */
    public static final class LocalFiles implements FileIO {
        private static java.io.File file(String location) {
            return new java.io.File(location.replaceFirst("^file:", ""));
        }

        @Override
        public InputFile newInputFile(String location) {
            return Files.localInput(file(location));
        }

        @Override
        public OutputFile newOutputFile(String location) {
            return Files.localOutput(file(location));
        }

        @Override
        public void deleteFile(String location) {
            file(location).delete();
        }

        @Override
        public Map<String, String> properties() {
            return Map.of();
        }
    }

    public static void main(String[] arguments) throws Exception {
        Map<String, String> properties = new HashMap<>();
        for (int i = 1; i < arguments.length; i++) {
            String[] pair = arguments[i].split("=", 2);
            properties.put(pair[0], pair[1]);
        }
        JdbcCatalog catalog = new JdbcCatalog();
        catalog.initialize("reference", properties);

        ServletContextHandler context = new ServletContextHandler();
        context.addServlet(new ServletHolder(new RESTCatalogServlet(new RESTCatalogAdapter(catalog))), "/*");
        Server server = new Server(new InetSocketAddress("127.0.0.1", Integer.parseInt(arguments[0])));
        // Some clients separate the levels of a namespace by %1F, which Jetty rejects by default.
        server.getConnectors()[0].getConnectionFactory(HttpConnectionFactory.class).getHttpConfiguration()
            .setUriCompliance(UriCompliance.UNSAFE);
        context.getServletHandler().setDecodeAmbiguousURIs(true);
        server.setHandler(context);
        server.start();
        System.out.println("ready");
        server.join();
    }
}
