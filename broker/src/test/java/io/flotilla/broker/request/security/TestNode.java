package io.flotilla.broker.request.security;

import io.flotilla.model.call.CallContext;
import io.flotilla.model.delta.MetadataRecord;
import io.flotilla.model.delta.Replay;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.Acl;
import io.flotilla.testsupport.ManualClock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** The metadata, the time and the audit log of a broker, as a test sets them. */
final class TestNode {
    static final String HOST = "192.0.2.1";
    static final CallContext ALICE = caller("alice", "app", HOST);
    static final long SECOND_NANOS = 1_000_000_000L;

    final ManualClock clock = new ManualClock(0, 0);
    final List<String> audited = new ArrayList<>();
    final AuditLog audit = new AuditLog(audited::add, clock);
    boolean ready = true;
    private MetadataImage image = MetadataImage.EMPTY;

    static CallContext caller(String user, String clientId, String host) {
        return new CallContext(Acl.USER + user, clientId, host, "client", Long.MAX_VALUE, "");
    }

    void apply(MetadataRecord change) {
        image = Replay.one(image, change);
    }

    Optional<MetadataImage> metadata() {
        return ready ? Optional.of(image) : Optional.empty();
    }

    Authorizer authorizer(boolean allowsWithoutAcls) {
        return new Authorizer(
                new Authorizer.Settings(true, Set.of("User:admin"), allowsWithoutAcls), this::metadata, audit);
    }
}
