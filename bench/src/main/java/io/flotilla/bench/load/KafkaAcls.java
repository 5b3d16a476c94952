package io.flotilla.bench.load;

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
    private KafkaAcls() {}

    /** Grants the principal all operations on the cluster, all groups and the topics with this prefix. */
    public static void create(String bootstrap, String principal, String topicPrefix) {
        List<AclBinding> acls = List.of(
                allow(principal, ResourceType.GROUP, "*", PatternType.LITERAL),
                allow(principal, ResourceType.CLUSTER, "kafka-cluster", PatternType.LITERAL),
                allow(principal, ResourceType.TOPIC, topicPrefix, PatternType.PREFIXED));
        try (Admin admin = Admin.create(new HashMap<>(ClientConfig.of(bootstrap, Map.of())))) {
            admin.createAcls(acls)
                    .all()
                    .toCompletionStage()
                    .toCompletableFuture()
                    .join();
        }
    }

    private static AclBinding allow(String principal, ResourceType resource, String name, PatternType type) {
        return new AclBinding(
                new ResourcePattern(resource, name, type),
                new AccessControlEntry(principal, "*", AclOperation.ALL, AclPermissionType.ALLOW));
    }
}
