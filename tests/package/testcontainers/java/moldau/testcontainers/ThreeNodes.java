package moldau.testcontainers;

import java.util.ArrayList;
import java.util.List;
import java.util.function.Supplier;
import org.testcontainers.containers.GenericContainer;
import org.testcontainers.containers.Network;
import org.testcontainers.lifecycle.Startables;

final class ThreeNodes {
    /** Starts a cluster, and waits until the shell command `listing` prints three lines in its first container. */
    static <T extends GenericContainer<?>> List<T> start(Supplier<T> make, String listing) throws Exception {
        Network network = Network.newNetwork();
        List<T> nodes = new ArrayList<>();
        for (int id = 0; id < 3; id++) {
            T node = make.get();
            node.withNetwork(network).withNetworkAliases("node" + id);
            node.addEnv("KAFKA_NODE_ID", Integer.toString(id));
            node.addEnv("KAFKA_BROKER_ID", Integer.toString(id));
            node.addEnv("KAFKA_CONTROLLER_QUORUM_VOTERS", "0@node0:9094,1@node1:9094,2@node2:9094");
            nodes.add(node);
        }
        Startables.deepStart(nodes).join();
        for (int attempt = 0; ; attempt++) {
            var result = nodes.get(0).execInContainer("sh", "-c", listing);
            if (result.getStdout().lines().count() == 3) return nodes;
            if (attempt == 30) throw new IllegalStateException(result.toString());
            Thread.sleep(500);
        }
    }
}
