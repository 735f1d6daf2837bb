// Ends a CAF stream with an error when one of its messages cannot reach the other node, or when
// the sink's node has gone. CAF would wait for ever, or go on without the lost elements.
//
// Runs on: any thread.
#pragma once

#include "actors/remote/remote_proxy_caf.hpp"

namespace gossamer::detail {

/// Gives both ends of the stream the error. Does nothing unless `lost` opens or feeds a stream.
void abort_stream(remote_proxy& target, const caf::mailbox_element& lost, const caf::error& error);

/// These two functions take the messages of streams between nodes. From a sink's first answer until
/// the stream's end, they let the end of the sink's proxy abort the source.
void note_message_to_source(const caf::strong_actor_ptr& source,
                            const caf::type_erased_tuple& content);
void note_message_to_sink(remote_proxy& sink, const caf::type_erased_tuple& content);

}  // namespace gossamer::detail
