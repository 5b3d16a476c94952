package io.flotilla.cli.plan;

import io.flotilla.model.id.Endpoint;

/** A node that exists or is to be created. Its internal, Raft and HTTP ports follow that of {@code client}. */
record PlannedNode(int id, String host, Roles roles, Endpoint client) {
    Endpoint internal() {
        return Endpoints.plus(client, 1);
    }

    Endpoint raft() {
        return Endpoints.plus(client, 2);
    }

    Endpoint http() {
        return Endpoints.plus(client, 3);
    }
}
