// Finds the values inside a structured Secret, which a controller may copy one by one.
//
// A Secret does not name its format, and formats nest. The text is therefore split by the
// punctuation that they share, and in several ways if that is ambiguous.
// See: docs/try/findings.md#secrets

#ifndef TRY_SEARCH_INNER_VALUES_H_
#define TRY_SEARCH_INNER_VALUES_H_

#include <set>
#include <string>

namespace try_ {

// Returns the values in JSON, YAML, TOML, INI, XML, `KEY=VALUE` or `KEY VALUE` lines, URLs and
// connection strings, also after decoding base64 and percent signs. The result may include other
// fragments of `text`. It omits timestamps and values under kRedactedBytesMin.
std::set<std::string> InnerValuesOf(const std::string& text);

}  // namespace try_

#endif  // TRY_SEARCH_INNER_VALUES_H_
