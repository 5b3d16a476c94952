package io.flotilla.broker.request.api.group;

import io.flotilla.broker.coordinator.group.GroupCoordinatorService;
import io.flotilla.broker.coordinator.group.MemberStream;
import io.flotilla.broker.coordinator.group.core.request.Assignment;
import io.flotilla.broker.coordinator.group.core.request.JoinParams;
import io.flotilla.broker.coordinator.group.core.request.MemberStreamId;
import io.flotilla.broker.request.security.Authorizer;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.error.FlotillaError;
import io.flotilla.model.error.FlotillaException;
import io.flotilla.proto.v1.JoinHello;
import io.flotilla.proto.v1.JoinRequest;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/** One group member's connection to its coordinator. Takes one request at a time; any thread may end it. */
public final class MemberConnection {
    private final GroupCoordinatorService coordinator;
    private final JoinParams.Peer peer;
    private final GroupAuthorizer authorizer;

    /** Set once the coordinator has ended the stream or has been told of the disconnect. */
    private final AtomicBoolean ended = new AtomicBoolean();

    /** Set by the first request. */
    private volatile @Nullable MemberStreamId member;

    public MemberConnection(GroupCoordinatorService coordinator, JoinParams.Peer peer, Authorizer authorizer) {
        this.authorizer = new GroupAuthorizer(authorizer);
        this.coordinator = coordinator;
        this.peer = peer;
    }

    /** Passes a join, heartbeat or leave to the coordinator. An invalid request ends the stream. */
    public void handle(JoinRequest request, CallContext caller, MemberStream target) {
        MemberStream stream = new Filtered(target, authorizer, caller);
        try {
            authorize(request, caller);
            switch (request.getKindCase()) {
                case HELLO -> join(request.getHello(), caller, stream);
                case HEARTBEAT ->
                    coordinator.heartbeat(GroupMessages.heartbeat(request.getHeartbeat(), requireJoined()), stream);
                case LEAVE ->
                    coordinator.leave(requireJoined(), request.getLeave().getGiveUpStaticPlace(), stream);
                case KIND_NOT_SET -> throw GroupMessages.invalid("the message is empty: set hello, heartbeat or leave");
            }
        } catch (FlotillaException e) {
            disconnect();
            stream.end(e.error());
        }
    }

    /** Heartbeats are authorized too, so that removing an ACL ends the stream. */
    private void authorize(JoinRequest request, CallContext caller) {
        Optional<FlotillaError> denied = Optional.empty();
        if (request.hasHello()) {
            denied = authorizer.checkMember(
                    caller,
                    request.getHello().getGroup(),
                    request.getHello().getSubscription().getTopicsList());
        } else if (request.hasHeartbeat()) {
            denied = authorizer.checkMember(
                    caller,
                    requireJoined().group(),
                    request.getHeartbeat().getSubscription().getTopicsList());
        }
        if (denied.isPresent()) {
            throw denied.get().exception();
        }
    }

    private record Filtered(MemberStream target, GroupAuthorizer authorizer, CallContext caller)
            implements MemberStream {
        @Override
        public void onJoined(Assignment assignment) {
            target.onJoined(authorizer.visible(assignment, caller));
        }

        @Override
        public void assign(Assignment assignment) {
            target.assign(authorizer.visible(assignment, caller));
        }

        @Override
        public void onHeartbeatAccepted(int memberEpoch) {
            target.onHeartbeatAccepted(memberEpoch);
        }

        @Override
        public void onLeft() {
            target.onLeft();
        }

        @Override
        public void end(FlotillaError error) {
            target.end(error);
        }
    }

    private void join(JoinHello message, CallContext caller, MemberStream stream) {
        if (member != null) {
            throw GroupMessages.invalid("duplicate hello on this stream; open a new stream to join again");
        }
        JoinParams join = GroupMessages.joinParams(message, peer);
        member = new MemberStreamId(join.group(), join.memberId(), peer.connection());
        coordinator.join(join, caller.principal(), stream);
    }

    private MemberStreamId requireJoined() {
        MemberStreamId known = member;
        if (known == null) {
            throw GroupMessages.invalid("the first message of a Join stream must be a hello");
        }
        return known;
    }

    /** Tells the coordinator, at most once, that the client is gone. */
    public void disconnect() {
        MemberStreamId known = member;
        if (ended.compareAndSet(false, true) && known != null) {
            coordinator.disconnected(known);
        }
    }

    /** Records that the coordinator ended the stream itself. */
    public void onEnded() {
        ended.set(true);
    }
}
