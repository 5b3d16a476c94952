package io.flotilla.kafka.api.admin;

import com.google.protobuf.ByteString;
import io.flotilla.kafka.api.handler.ByTopic;
import io.flotilla.kafka.api.handler.Chunks;
import io.flotilla.kafka.api.handler.KafkaContext;
import io.flotilla.kafka.protocol.KafkaRequest;
import io.flotilla.model.call.CallContext;
import io.flotilla.model.delta.MetadataRecord.ScramCredentialSet;
import io.flotilla.model.image.MetadataImage;
import io.flotilla.model.security.AclOperation;
import io.flotilla.model.security.Resource;
import io.flotilla.model.wire.SecurityMessages;
import io.flotilla.proto.v1.AlterUsersRequest;
import io.flotilla.proto.v1.DescribeUsersRequest;
import io.flotilla.proto.v1.UserAlteration;
import io.flotilla.proto.v1.UserCredential;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import org.apache.kafka.clients.admin.ScramMechanism;
import org.apache.kafka.common.message.AlterUserScramCredentialsRequestData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData;
import org.apache.kafka.common.message.AlterUserScramCredentialsResponseData.AlterUserScramCredentialsResult;
import org.apache.kafka.common.message.DescribeUserScramCredentialsRequestData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData;
import org.apache.kafka.common.message.DescribeUserScramCredentialsResponseData.DescribeUserScramCredentialsResult;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.ApiError;

/** Describes and alters SCRAM credentials (KIP-554). Each user succeeds or fails independently. */
public record UsersHandler(KafkaContext context, KafkaRequest request, CallContext caller) {
    public CompletionStage<? extends ApiMessage> handle() {
        return context.currentImage(caller).thenCompose(image -> switch (request.api()) {
            case DESCRIBE_USER_SCRAM_CREDENTIALS ->
                describe(request.body(DescribeUserScramCredentialsRequestData.class));
            case ALTER_USER_SCRAM_CREDENTIALS -> alter(request.body(AlterUserScramCredentialsRequestData.class), image);
            default -> throw request.noHandler();
        });
    }

    private CompletionStage<ApiMessage> describe(DescribeUserScramCredentialsRequestData body) {
        return context.admin()
                .security()
                .describeUsers(DescribeUsersRequest.getDefaultInstance(), caller)
                .thenApply(found -> {
                    Map<String, List<UserCredential>> byUser =
                            ByTopic.of(found.getCredentialsList(), UserCredential::getUser);
                    var named = ByTopic.of(
                            Objects.requireNonNullElse(body.users(), List.of()),
                            DescribeUserScramCredentialsRequestData.UserName::name);
                    return new DescribeUserScramCredentialsResponseData()
                            .setResults((named.isEmpty() ? byUser.keySet() : named.keySet())
                                    .stream()
                                            .map(user -> named.getOrDefault(user, List.of())
                                                                    .size()
                                                            > 1
                                                    ? repeated(user)
                                                    : described(user, byUser.getOrDefault(user, List.of())))
                                            .toList());
                });
    }

    private static DescribeUserScramCredentialsResult repeated(String user) {
        return new DescribeUserScramCredentialsResult()
                .setUser(user)
                .setErrorCode(Errors.DUPLICATE_RESOURCE.code())
                .setErrorMessage("the request names the user more than once");
    }

    private static DescribeUserScramCredentialsResult described(String user, List<UserCredential> credentials) {
        return new DescribeUserScramCredentialsResult()
                .setUser(user)
                .setErrorCode((credentials.isEmpty() ? Errors.RESOURCE_NOT_FOUND : Errors.NONE).code())
                .setErrorMessage(credentials.isEmpty() ? "the user has no credential" : null)
                .setCredentialInfos(credentials.stream()
                        .map(each -> new DescribeUserScramCredentialsResponseData.CredentialInfo()
                                .setMechanism(ScramMechanism.fromMechanismName(each.getMechanism())
                                        .type())
                                .setIterations(each.getIterations()))
                        .toList());
    }

    private CompletionStage<ApiMessage> alter(AlterUserScramCredentialsRequestData body, MetadataImage image) {
        var alter = AlterUsersRequest.newBuilder();
        body.deletions()
                .forEach(each -> alter.addAlterationsBuilder()
                        .setUser(each.name())
                        .setMechanism(ScramMechanism.fromType(each.mechanism()).mechanismName()));
        for (AlterUserScramCredentialsRequestData.ScramCredentialUpsertion each : body.upsertions()) {
            alter.addAlterationsBuilder()
                    .setUser(each.name())
                    .setMechanism(ScramMechanism.fromType(each.mechanism()).mechanismName())
                    .setIterations(each.iterations())
                    .setSalt(ByteString.copyFrom(each.salt()))
                    // An empty password would delete the credential; a one-byte one fails validation instead.
                    .setSaltedPassword(ByteString.copyFrom(
                            each.saltedPassword().length == 0 ? new byte[1] : each.saltedPassword()));
        }
        context.authorizer().require(caller, AclOperation.ALTER, Resource.CLUSTER);
        var response = new AlterUserScramCredentialsResponseData();
        List<UserAlteration> valid = new ArrayList<>();
        ByTopic.of(alter.getAlterationsList(), UserAlteration::getUser).forEach((user, changes) -> {
            ApiError error = validate(changes, image);
            response.results()
                    .add(new AlterUserScramCredentialsResult()
                            .setUser(user)
                            .setErrorCode(error.error().code())
                            .setErrorMessage(error.message()));
            if (error.isSuccess()) {
                valid.addAll(changes);
            }
        });
        return Chunks.runChanges(
                        valid,
                        chunk -> context.admin()
                                .security()
                                .alterUsers(
                                        AlterUsersRequest.newBuilder()
                                                .addAllAlterations(chunk)
                                                .build(),
                                        caller)
                                .thenApply(List::of))
                .thenApply(altered -> response);
    }

    /** Checks the changes of one user. */
    private static ApiError validate(List<UserAlteration> changes, MetadataImage image) {
        Set<String> mechanisms = new HashSet<>();
        for (UserAlteration change : changes) {
            ScramCredentialSet wanted;
            try {
                wanted = SecurityMessages.credential(change);
            } catch (IllegalArgumentException e) {
                boolean known = ScramMechanism.fromMechanismName(change.getMechanism()) != ScramMechanism.UNKNOWN;
                return new ApiError(
                        known ? Errors.UNACCEPTABLE_CREDENTIAL : Errors.UNSUPPORTED_SASL_MECHANISM, e.getMessage());
            }
            if (!mechanisms.add(change.getMechanism())) {
                return new ApiError(
                        Errors.DUPLICATE_RESOURCE,
                        "the request changes the user's " + change.getMechanism() + " credential more than once");
            } else if (wanted.credential().isEmpty()
                    && !image.security().credentials().containsKey(wanted.user())) {
                return new ApiError(
                        Errors.RESOURCE_NOT_FOUND, "the user has no " + change.getMechanism() + " credential");
            }
        }
        return ApiError.NONE;
    }
}
