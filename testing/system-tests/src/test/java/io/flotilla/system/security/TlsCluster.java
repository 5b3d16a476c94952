package io.flotilla.system.security;

import io.flotilla.client.Admin;
import io.flotilla.system.support.NodeProcess;
import io.flotilla.testkit.internal.ClusterLayout;
import io.flotilla.testkit.internal.LocalCluster;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Node processes that the test configures and starts, and client settings that it can change. Not thread-safe. */
final class TlsCluster extends LocalCluster<NodeProcess> {
    private Map<String, String> clientConfig = Map.of();
    private @Nullable Admin current;

    TlsCluster(ClusterLayout layout, Path folder) {
        super(layout, folder);
        layout.ids().forEach(id -> put(id, new NodeProcess(home(id), layout.properties(id, home(id), false))));
    }

    void useClientConfig(Map<String, String> config) {
        closeAdmin();
        clientConfig = config;
    }

    @Override
    public Map<String, String> config(Map<String, String> more) {
        Map<String, String> config = super.config(more);
        config.putAll(clientConfig);
        return config;
    }

    @Override
    public Admin admin() {
        if (current == null) {
            current = new Admin(config(Map.of("default.api.timeout.ms", "10000")));
        }
        return current;
    }

    private void closeAdmin() {
        if (current != null) {
            current.close();
            current = null;
        }
    }

    @Override
    public void close() {
        closeAdmin();
        super.close();
    }
}
