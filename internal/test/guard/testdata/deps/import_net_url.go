// want: imports net/url:
package fixture

import renamed "net/url"

var _ renamed.X
