import io.flotilla.proto.v1.*;
import io.grpc.*;

/** Prints records as a member of a consumer group. Arguments: BROKER TOPIC GROUP */
class Consumer {
    public static void main(String[] args) throws Exception {
        var channel = ManagedChannelBuilder.forTarget(args[0]).usePlaintext().build();
        var subscribe = Subscribe.newBuilder().addTopics(args[1]).setGroup(args[2]);
        while (true) {
            var stream = StreamServiceGrpc.newBlockingV2Stub(channel).consume();
            try {
                stream.write(ConsumeRequest.newBuilder().setSubscribe(subscribe).build());
                while (stream.hasNext()) {
                    ConsumeResponse response = stream.read();
                    for (ConsumedRecord record : response.getRecordsList()) {
                        String key = record.getKey().toStringUtf8();
                        System.out.println(key + " " + record.getValue().toStringUtf8());
                    }
                    var ack = ConsumeRequest.newBuilder().setAck(response.getDeliveryId());
                    // Without a timeout, a broken stream can block this write forever.
                    stream.write(ack.build(), 10, java.util.concurrent.TimeUnit.SECONDS);
                }
            } catch (StatusException | java.util.concurrent.TimeoutException e) {
                var trailers = Status.trailersFromThrowable(e);
                var retriable = io.grpc.Metadata.Key.of("flotilla-retriable", io.grpc.Metadata.ASCII_STRING_MARSHALLER);
                if (trailers != null && "false".equals(trailers.get(retriable))) {
                    throw e;
                }
                System.err.println("retrying after " + e);
                stream.cancel("retrying", e);
                Thread.sleep(1_000);
            }
        }
    }
}
