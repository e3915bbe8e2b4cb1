% for name, price in rows:
${name | h} costs ${price}
% endfor
