package io.flotilla.quorum.rpc;

import io.flotilla.proto.internal.v1.HeartbeatRequest;
import io.flotilla.proto.internal.v1.HeartbeatResponse;

/** A broker's open heartbeat stream, with its last request and response. Owned by the controller's loop. */
final class BrokerStream {
    final HeartbeatCall call;
    HeartbeatRequest last;
    HeartbeatResponse lastResponse = HeartbeatResponse.getDefaultInstance();
    /** Whether the broker was fenced after its last request, which must then not be acted on. */
    boolean outdated;
    /** The first revision at which the broker, in controlled shutdown, led no partition; -1 until then. */
    long leadsNothingSince = -1;

    BrokerStream(HeartbeatCall call, HeartbeatRequest first) {
        this.call = call;
        this.last = first;
    }

    int brokerId() {
        return last.getBrokerId();
    }

    long brokerEpoch() {
        return last.getBrokerEpoch();
    }
}
