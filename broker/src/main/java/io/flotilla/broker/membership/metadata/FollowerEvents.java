package io.flotilla.broker.membership.metadata;

import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.id.Endpoint;

/** Callbacks of the metadata follower, called on its loop. */
public interface FollowerEvents {
    /** The feed named the active controller; called on every message that does, also when nothing changed. */
    void onActiveController(Endpoint controller);

    /** The revision in the active controller's latest heartbeat response; 0 before the first. */
    long controllerRevision();

    /** No node has served the feed for a while. Called after ten seconds, then every minute. */
    void onOutage(FeedOutage outage);

    /** The quorum permanently rejects this broker, for example because it belongs to another cluster. */
    void onRefused(FlotillaError reason);
}
