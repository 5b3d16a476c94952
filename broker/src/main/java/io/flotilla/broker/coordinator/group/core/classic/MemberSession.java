package io.flotilla.broker.coordinator.group.core.classic;

import io.flotilla.model.error.FlotillaError;
import java.util.concurrent.TimeUnit;

/** A member of a classic group with its soft state. */
final class MemberSession {
    static final long NO_REQUEST = -1;

    ClassicMember member;

    /** The parked JoinGroup request. A member with a parked request cannot send heartbeats, and does not expire. */
    long joinRequest = NO_REQUEST;

    long syncRequest = NO_REQUEST;

    /** Whether it has yet to send SyncGroup in this generation. */
    boolean awaitingSync;

    private long renewedNanos;

    MemberSession(ClassicMember member, long nowNanos) {
        this.member = member;
        this.renewedNanos = nowNanos;
    }

    String id() {
        return member.id();
    }

    boolean hasJoined() {
        return joinRequest != NO_REQUEST;
    }

    void renew(long nowNanos) {
        renewedNanos = nowNanos;
    }

    long expiryNanos() {
        return hasJoined() || syncRequest != NO_REQUEST
                ? Long.MAX_VALUE
                : renewedNanos + TimeUnit.MILLISECONDS.toNanos(member.sessionTimeoutMs());
    }

    void completeJoin(ClassicResponse response, ClassicEffects effects) {
        if (hasJoined()) {
            effects.respond(joinRequest, response);
            joinRequest = NO_REQUEST;
            renew(effects.nowNanos());
        }
    }

    void completeSync(ClassicResponse response, ClassicEffects effects) {
        if (syncRequest != NO_REQUEST) {
            effects.respond(syncRequest, response);
            syncRequest = NO_REQUEST;
            renew(effects.nowNanos());
        }
    }

    void failRequests(FlotillaError error, ClassicEffects effects) {
        completeJoin(new ClassicResponse.Failed(error), effects);
        completeSync(new ClassicResponse.Failed(error), effects);
    }
}
