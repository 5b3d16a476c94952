import io.flotilla.proto.v1.*;
import io.grpc.*;

/** Prints records as a member of a consumer group. Arguments: BROKER TOPIC GROUP */
class Consumer {
    public static void main(String[] args) throws Exception {
        var channel = ManagedChannelBuilder.forTarget(args[0]).usePlaintext().build();
        var stream = StreamServiceGrpc.newBlockingV2Stub(channel).consume();
        var subscribe = Subscribe.newBuilder().addTopics(args[1]).setGroup(args[2]);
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
    }
}
