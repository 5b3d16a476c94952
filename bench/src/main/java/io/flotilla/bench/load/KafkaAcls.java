package io.flotilla.bench.load;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

/** The ACLs for {@code --secure}. Loaded only with Kafka's client on the class path. */
public final class KafkaAcls {
    private static final int PER_REQUEST = 1_000;
    private static final int TENANTS = 100;

    private KafkaAcls() {}

    /**
     * Grants the principal all operations on the cluster, all groups and the topics with this prefix. Adds
     * {@code others} ACLs of other principals for similarly named topics, half of them prefixed.
     */
    public static void create(String bootstrap, String principal, String topicPrefix, int others) {
        List<AclBinding> acls = new ArrayList<>();
        for (int i = 0; i < others; i++) {
            PatternType type = i % 2 == 0 ? PatternType.LITERAL : PatternType.PREFIXED;
            acls.add(allow("User:tenant-" + i % TENANTS, ResourceType.TOPIC, topicPrefix + "-" + i, type));
        }
        acls.add(allow(principal, ResourceType.GROUP, "*", PatternType.LITERAL));
        acls.add(allow(principal, ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL));
        acls.add(allow(principal, ResourceType.TOPIC, topicPrefix, PatternType.PREFIXED));
        try (Admin admin = Admin.create(new HashMap<>(ClientConfig.of(bootstrap, Map.of())))) {
            for (int from = 0; from < acls.size(); from += PER_REQUEST) {
                admin.createAcls(acls.subList(from, Math.min(acls.size(), from + PER_REQUEST)))
                        .all()
                        .toCompletionStage()
                        .toCompletableFuture()
                        .join();
            }
        }
    }

    private static AclBinding allow(String principal, ResourceType resource, String name, PatternType type) {
        return new AclBinding(
                new ResourcePattern(resource, name, type),
                new AccessControlEntry(principal, "*", AclOperation.ALL, AclPermissionType.ALLOW));
    }
}
