package io.flotilla.cli.plan;

/** A node that exists or is to be created. Its internal, Raft and HTTP ports follow that of {@code client}. */
record PlannedNode(int id, String host, Roles roles, Endpoint client) {
    Endpoint internal() {
        return client.plus(1);
    }

    Endpoint raft() {
        return client.plus(2);
    }

    Endpoint http() {
        return client.plus(3);
    }
}
