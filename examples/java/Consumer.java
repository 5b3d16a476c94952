import io.flotilla.proto.v1.*;
import io.grpc.*;
import io.grpc.Metadata;

/** Prints records as a member of a consumer group. Arguments: BROKERS TOPIC GROUP */
void main(String[] args) throws Exception {
    var brokers = args[0].split(",");
    var subscribe = Subscribe.newBuilder().addTopics(args[1]).setGroup(args[2]);
    for (int attempt = 0; ; attempt++) {
        // Without keepalive, a stream to a dead host waits forever. grpc-java pings at most every 10 s.
        var channel = ManagedChannelBuilder.forTarget(brokers[attempt % brokers.length]).usePlaintext()
                .keepAliveTime(10, TimeUnit.SECONDS).keepAliveTimeout(2, TimeUnit.SECONDS).keepAliveWithoutCalls(true)
                .build();
        var stream = StreamServiceGrpc.newBlockingV2Stub(channel).consume();
        try {
            stream.write(ConsumeRequest.newBuilder().setSubscribe(subscribe).build());
            while (stream.hasNext()) {
                ConsumeResponse response = stream.read();
                for (ConsumedRecord record : response.getRecordsList()) {
                    IO.println(record.getKey().toStringUtf8() + " " + record.getValue().toStringUtf8());
                }
                var ack = ConsumeRequest.newBuilder().setAck(response.getDeliveryId()).build();
                stream.write(ack, 10, TimeUnit.SECONDS); // Without a timeout, a broken stream can block this forever.
            }
        } catch (StatusException | TimeoutException e) {
            // A member that was removed from its group can subscribe again.
            if (has(e, "flotilla-retriable", "false") && !has(e, "flotilla-reason", "UNKNOWN_MEMBER_ID")) {
                throw e;
            }
            System.err.println("retrying after " + e);
        }
        channel.shutdownNow();
        Thread.sleep(1_000);
    }
}

boolean has(Exception failure, String key, String value) {
    var trailers = Status.trailersFromThrowable(failure);
    return trailers != null && value.equals(trailers.get(Metadata.Key.of(key, Metadata.ASCII_STRING_MARSHALLER)));
}
