package io.flotilla.server.http.api;

import io.flotilla.broker.request.api.admin.AdminApi;
import io.flotilla.broker.request.api.group.GroupApi;
import io.flotilla.broker.request.api.metadata.MetadataApi;
import io.flotilla.broker.request.api.share.ShareAdminApi;
import io.flotilla.broker.request.api.transaction.TransactionAdminApi;
import io.flotilla.broker.request.api.transaction.TransactionApi;
import io.flotilla.broker.request.network.MemoryBudget;
import io.flotilla.gateway.cluster.TopicResolver;
import io.flotilla.gateway.consume.OutboundStreams;
import io.flotilla.gateway.kv.KvApi;
import io.flotilla.gateway.publish.PublishApi;
import io.flotilla.gateway.publish.TransactApi;
import io.flotilla.gateway.queue.QueueApi;
import io.flotilla.gateway.queue.admin.QueueAdminApi;
import io.flotilla.gateway.schema.SchemaApi;
import io.flotilla.mirror.MirrorApi;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.server.diagnostics.ClusterHealthApi;
import java.util.function.Supplier;

/** The parts of a running broker that the HTTP API calls. */
public record Backend(
        PublishApi publish,
        TransactApi transact,
        OutboundStreams streams,
        QueueApi queues,
        QueueAdminApi queueAdmin,
        ShareAdminApi shares,
        TransactionApi transactions,
        TransactionAdminApi transactionAdmin,
        KvApi kv,
        SchemaApi schemas,
        MetadataApi metadata,
        GroupApi groups,
        AdminApi admin,
        MirrorApi mirrors,
        ClusterHealthApi health,
        TopicResolver topics,
        Supplier<MetadataImage> image,
        AdminClients clients,
        MemoryBudget budget,
        String version,
        String commit) {}
